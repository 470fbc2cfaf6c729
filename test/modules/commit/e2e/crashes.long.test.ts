/**
 * A `kill -9` of each party at each step, on three servers. One kill meets several transactions, each of which is
 * halted at another step: an application's by hooks around its participant, and an agent's by a trigger on its journal.
 */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import pg from 'pg';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { unwrap } from '../../../../ledger/types/errors.ts';
import { commitId, type Protocol, type Terms } from '../../../../modules/commit/rules/terms.ts';
import { POSTGRES, type Postgres, startPostgres } from '../../../support/postgres.ts';
import { eventually } from '../../../support/wait-until.ts';
import type { News, Order, Step } from './application.ts';
import { type Consortium, FUNDS, killProcess, NAMES, startConsortium } from './consortium.ts';

const ALL = [0, 1, 2];
const DEADLINE_MS = 4_000;
const STEPS: readonly Step[] = ['begun', 'working', 'prepared', 'promised', 'voted', 'decided', 'finished'];

/** Holds up a write of the agent until the test lets go of the lock. The write is then made, or lost. */
const GATES = `
  CREATE TABLE gates (id text, step text, is_lost boolean);
  CREATE FUNCTION gate() RETURNS trigger LANGUAGE plpgsql AS $$
  DECLARE lost boolean;
  BEGIN
    SELECT is_lost INTO lost FROM gates WHERE id = NEW.id AND CASE step
      WHEN 'close' THEN NEW.closed
      ELSE NEW.phase IN ('committed', 'aborted') OR (step = 'join' AND NEW.elected > OLD.elected)
        OR (step = 'attempt' AND NEW.attempt > OLD.attempt) END;
    IF FOUND THEN PERFORM pg_advisory_xact_lock_shared(1); END IF;
    IF lost THEN RAISE 'lost'; END IF;
    RETURN NEW;
  END $$;
  CREATE TRIGGER gate BEFORE UPDATE ON quorate_commit_journal FOR EACH ROW EXECUTE FUNCTION gate()`;

type Gate = readonly [step: 'join' | 'attempt' | 'decide' | 'close', isLost: boolean];
const gatesAt = (...steps: Gate[0][]): Gate[] =>
  steps.flatMap((step): Gate[] => [
    [step, true],
    [step, false],
  ]);

describe('crashes', POSTGRES, () => {
  const servers: Postgres[] = [];
  let consortium: Consortium;
  const applications: ChildProcess[] = [];
  /** By application, the latest news of each transaction. */
  const news = ALL.map(() => new Map<string, string | null>());
  const outcomes = new Map<Terms, string>();
  let count = 0;

  async function startApplication(i: number): Promise<void> {
    const args = [consortium.databases[i]!, consortium.rpcUrl];
    const child = fork(join(import.meta.dirname, 'application.ts'), args, { serialization: 'advanced', execArgv: [] });
    applications[i] = child;
    child.on('message', (each: News) => each !== 'ready' && news[i]!.set(each.name, each.outcome));
    await once(child, 'message');
  }
  const order = (i: number, what: Order) => applications[i]!.send(what);
  const newTerms = (protocol: Protocol, step: string): Terms =>
    consortium.terms(`${++count} ${step}`, { protocol, timeoutMs: DEADLINE_MS });
  function begin(terms: Terms, victim: number, haltAt: Step | null): Terms {
    for (const i of ALL) order(i, { terms, wallet: consortium.wallets[i]!, haltAt: i === victim ? haltAt : null });
    return terms;
  }

  async function haltAtEachStep(protocol: Protocol, victim: number): Promise<Terms[]> {
    const steps = STEPS.filter(step => protocol === '2pc' || step !== 'voted');
    const begun = steps.map(step => begin(newTerms(protocol, step), victim, step));
    // On a slow machine, the deadline can end a transaction before its step.
    await eventually('each has halted', () => begun.every(({ name }) => news[victim]!.has(name)));
    return begun;
  }

  const waitForFinish = (companies: readonly number[]): Promise<void> =>
    eventually(`${companies} have finished`, async () => {
      const undecided = "SELECT FROM quorate_commit_journal WHERE phase NOT IN ('committed', 'aborted')";
      for (const i of companies)
        if ((await consortium.query(i, undecided)).length + (await consortium.preparedIn(i)) > 0) return false;
      return true;
    });

  /** An application that was killed has no outcome to report. */
  async function expectAtomic(begun: readonly Terms[], killed: number | null): Promise<void> {
    const alive = ALL.filter(i => i !== killed);
    await eventually('all have returned', () => begun.every(({ name }) => alive.every(i => news[i]!.get(name))));
    await waitForFinish(ALL);
    for (const terms of begun) {
      const copies = await consortium.copiesOf(terms.name);
      const isCommitted = copies[0] === 1;
      expect(copies, terms.name).toEqual(isCommitted ? [1, 1, 1] : [0, 0, 0]);
      for (const i of alive) expect(news[i]!.get(terms.name), terms.name).toBe(isCommitted ? 'committed' : 'ABORTED');
      outcomes.set(terms, isCommitted ? 'committed' : 'aborted');
    }
  }

  async function crash(protocol: Protocol, party: string, victim: number): Promise<void> {
    const begun = await haltAtEachStep(protocol, victim);
    const others = ALL.filter(i => i !== victim);
    if (party === 'application') await killProcess(applications[victim]);
    else if (party === 'database') await servers[victim]!.kill();
    else if (party === 'agent') await killProcess(consortium.agents[victim]);
    else await consortium.killValidator();
    if (party !== 'application') order(victim, 'continue');
    // The dead block nobody.
    if (party !== 'validator') await waitForFinish(others);
    if (party === 'application') await startApplication(victim);
    else if (party === 'database') await servers[victim]!.restart();
    else if (party === 'agent') await consortium.startAgent(victim);
    else await consortium.startValidator();
    await expectAtomic(begun, party === 'application' ? victim : null);
  }

  /** Under `2pc` the application is killed after its vote, so that the rest is up to the agent. */
  async function crashAgent(protocol: Protocol, victim: number, gates: readonly Gate[]): Promise<Terms[]> {
    const keeper = new pg.Client({ connectionString: consortium.databases[victim]! });
    await keeper.connect();
    await keeper.query('SELECT pg_advisory_lock(1)');
    const begun = gates.map(gate => newTerms(protocol, gate.join()));
    for (const [i, terms] of begun.entries())
      await keeper.query('INSERT INTO gates VALUES ($1, $2, $3)', [commitId(terms), ...gates[i]!]);
    for (const terms of begun) begin(terms, victim, protocol === '2pc' ? 'voted' : null);
    if (protocol === '2pc') {
      await eventually('it has voted', () => begun.every(({ name }) => news[victim]!.has(name)));
      await killProcess(applications[victim]);
      await startApplication(victim);
    }
    const waiting = "SELECT FROM pg_locks WHERE locktype = 'advisory' AND NOT granted";
    await eventually('the agent is at each gate', async () => (await keeper.query(waiting)).rowCount === gates.length);
    await killProcess(consortium.agents[victim]);
    await keeper.query('DELETE FROM gates');
    await keeper.end();
    await consortium.startAgent(victim);
    return begun;
  }

  async function expectRecorded(): Promise<void> {
    for (const i of ALL) {
      const open = 'SELECT FROM quorate_commit_journal WHERE NOT closed';
      await eventually('all entries are closed', async () => (await consortium.query(i, open)).length === 0);
    }
    for (const [terms, outcome] of outcomes)
      expect(unwrap(await consortium.rpc.call('commit_get', { id: commitId(terms) })).outcome, terms.name).toBe(
        outcome,
      );
  }

  beforeAll(async () => {
    for (const _ of ALL) servers.push(await startPostgres({ max_prepared_transactions: 20 }));
    consortium = await startConsortium(servers);
    await Promise.all(ALL.flatMap(i => [consortium.startAgent(i), startApplication(i)]));
    for (const i of ALL) await consortium.query(i, GATES);
  });
  afterAll(async () => {
    await Promise.all(applications.map(killProcess));
    await consortium?.close();
    await Promise.all(servers.map(server => server.stop()));
  });

  const companies = NAMES.map((name, i) => [name, i] as const);
  const parties = ['application', 'database', 'agent'].flatMap(party =>
    companies.map(each => [party, ...each] as const),
  );

  describe('2pc', () => {
    test.each(parties)('the %s of the %s, at each step of the application', (party, _, i) => crash('2pc', party, i));
    test('the validator, at each step of an application', () => crash('2pc', 'validator', 0));
    test.each(companies)('the agent of the %s, at each of its own steps', async (_, i) => {
      for (const gate of gatesAt('decide', 'close')) await expectAtomic(await crashAgent('2pc', i, [gate]), i);
    });
    test('the ledger has the same outcomes, and has paid for those that were committed', async () => {
      await expectRecorded();
      const paid = BigInt([...outcomes.values()].filter(outcome => outcome === 'committed').length);
      for (const [i, amount] of [FUNDS - paid, FUNDS + paid].entries()) {
        const { balances } = unwrap(
          await consortium.rpc.call('account_get', { address: consortium.wallets[i]!.address }),
        );
        expect(balances).toMatchObject([{ amount: String(amount), setAside: '0' }]);
      }
    });
  });

  describe('3pc, with every validator stopped', () => {
    beforeAll(() => consortium.killValidator());
    test.each(parties)('the %s of the %s, at each step of the application', (party, _, i) => crash('3pc', party, i));
    test.each(companies)('the agent of the %s, at each of its own steps', async (_, i) => {
      await expectAtomic(await crashAgent('3pc', i, gatesAt('attempt', 'decide')), null);
    });
    test.each(companies.slice(1))('the agent of the %s, at each step after the coordinator has died', async (_, i) => {
      await killProcess(consortium.agents[0]);
      const begun = await crashAgent('3pc', i, gatesAt('join', 'attempt', 'decide'));
      await waitForFinish([1, 2]);
      await consortium.startAgent(0);
      await expectAtomic(begun, null);
    });
  });

  describe('3pc, once the validator is back', () => {
    beforeAll(async () => void (await consortium.startValidator()));
    test('the ledger gets the outcomes', expectRecorded);
    test.each(companies)('the agent of the %s, after its report', async (_, i) => {
      for (const gate of gatesAt('close')) await expectAtomic(await crashAgent('3pc', i, [gate]), null);
      await expectRecorded();
    });
  });

  test('each protocol has both committed and aborted', () => {
    const kinds = Object.groupBy(outcomes, ([{ protocol }, outcome]) => `${protocol} ${outcome}`);
    process.stderr.write(
      `${Object.entries(kinds)
        .map(([kind, each]) => `${kind}: ${each!.length}`)
        .join(', ')}\n`,
    );
    expect(Object.keys(kinds).toSorted()).toEqual(['2pc aborted', '2pc committed', '3pc aborted', '3pc committed']);
  });
});
