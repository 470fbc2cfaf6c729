/** What a change waits for after its vote: by the ledger, and by what the validators say now. */
import * as v from 'valibot';
import { fromJson, Mismatch } from '../../../ledger/module/json.ts';
import { READINESS_DECLARED } from '../../../ledger/rules-version.ts';
import { powerOf } from '../../../ledger/system/validators/active-set.ts';
import { type Change, change as changeCodec } from '../../../ledger/system/validators/change.ts';
import { type Awaited, awaitedIn, readyKeys } from '../../../ledger/system/validators/readiness.ts';
import { compareText } from '../../../ledger/types/bytes.ts';
import { decode, encode } from '../../../ledger/types/codec.ts';
import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import { shapeOf } from '../../../ledger/types/shape.ts';
import {
  type ChainReader,
  type Method,
  type ModuleMethodPorts,
  memoryPage,
  method,
  type Polling,
  pageObject,
  pageParams,
  type StateReader,
} from '../../../node/module.ts';
import { parameterError } from '../../../server/errors.ts';
import {
  countNumber,
  extended,
  hashText,
  named,
  note,
  nullable,
  textLike,
  type ValueOf,
} from '../../../server/schemas.ts';
import { changeObject, presentChange, presentValidator, uncheckedFlag, validatorObject } from './schemas.ts';

const POLL_COST = 20;

const neededNumber = note('The voting power that has to be ready.', countNumber);

const awaitedObject = named(
  'AwaitedChange',
  'A change that has passed its vote, and waits until enough validators have declared that they are ready.',
  v.object({
    proposal: note('Null for a module that was decided before version 8 of the rules.', nullable(hashText)),
    change: changeObject,
    isUnchecked: uncheckedFlag,
    ready: note('The voting power that has declared.', countNumber),
    needed: neededNumber,
    validators: note(
      'Those whose declarations count: the set as it will be after the change.',
      v.array(extended(validatorObject, { isReady: v.boolean() })),
    ),
  }),
);

function presentAwaited(awaited: Awaited): ValueOf<typeof awaitedObject> {
  const { proposal, change, isUnchecked, needed, validators } = awaited;
  const keys = readyKeys(awaited);
  return {
    proposal,
    change: presentChange(change),
    isUnchecked,
    ready: powerOf(validators, ({ key }) => keys.includes(key)),
    needed,
    validators: validators.map(each => ({ ...presentValidator(each), isReady: keys.includes(each.key) })),
  };
}

export const listAwaited = (state: StateReader, chain: ChainReader): Method =>
  method({
    name: 'validator_listAwaited',
    summary: 'Lists the changes that have passed their votes, and wait for the validators to be ready.',
    notes: [
      'Every scheduled module is among them. Its `from` is the earliest height that can run it, and validators ' +
        'declare only in the last five blocks before that. The list is empty before version 8 of the rules.',
    ],
    params: pageParams,
    result: pageObject(awaitedObject),
    handler(request) {
      const { engine, now, rulesVersion } = chain.status();
      const all = rulesVersion < READINESS_DECLARED ? [] : awaitedIn(state.newest(), engine, now);
      const sorted = all.sort((a, b) => compareText(a.subject, b.subject));
      const { items, next } = memoryPage(sorted, ({ subject }) => subject, request);
      return ok({ items: items.map(presentAwaited), next });
    },
  });

const readinessObject = named(
  'ValidatorReadiness',
  'What a validator says about a change.',
  extended(validatorObject, {
    obstacle: note(
      'Null if it is ready. The `message` continues a sentence that begins with the validator.',
      nullable(
        v.object({
          code: textLike('MODULE_NOT_INSTALLED'),
          message: textLike('has not installed the bundle of counter'),
          hint: textLike('its operator reads the bundle, and runs quorate module install FILE --home NODE'),
        }),
      ),
    ),
  }),
);

function parseChange(json: unknown): Result<Change, Fault> {
  const invalid = (reason: string) =>
    parameterError('change', `parameter change is no change: ${reason}`, 'give it as validator_listProposals does');
  try {
    const decoded = decode(changeCodec, encode(changeCodec, fromJson(shapeOf(changeCodec), json) as Change));
    return decoded.ok ? decoded : invalid(decoded.error.reason);
  } catch (error) {
    return invalid(error instanceof Mismatch ? error.message : 'one of its values is out of range');
  }
}

export const pollReadiness = (services: ModuleMethodPorts['services']): Method =>
  method({
    name: 'validator_pollReadiness',
    summary:
      'Asks each validator what keeps it from being ready for a change, which need not be proposed yet. It waits ' +
      'three seconds for those that do not answer.',
    cost: String(POLL_COST),
    example: { change: { type: 'engine', engine: 'raft' } },
    params: { change: changeObject, isUnchecked: v.optional(uncheckedFlag, false) },
    result: v.object({ needed: neededNumber, validators: v.array(readinessObject) }),
    async handler({ change, isUnchecked }, context) {
      const refusal = context.charge(POLL_COST - 1);
      if (refusal !== null) return err(refusal);
      const parsed = parseChange(change);
      if (!parsed.ok) return parsed;
      const polling = services.get('validators') as Partial<Polling> | undefined;
      const { needed = 0, validators = [] } = (await polling?.poll?.(parsed.value, isUnchecked)) ?? {};
      return ok({
        needed,
        validators: validators.map(each => ({ ...presentValidator(each), obstacle: each.obstacle })),
      });
    },
  });
