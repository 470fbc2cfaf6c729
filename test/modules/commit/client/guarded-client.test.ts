import { expect, test } from 'vitest';
import { endingCommand } from '../../../../modules/commit/client/guarded-client.ts';

test.each([
  ['rollback', 'ROLLBACK'],
  ['SELECT 1;\n-- undo\nROLLBACK WORK AND CHAIN', 'ROLLBACK'],
  ["/* a /* nested */ it's */ Abort;", 'ABORT'],
  [String.raw`SELECT '\'; end`, 'END'],
  ['SELECT a$b$ FROM t; COMMIT; SELECT a$b$', 'COMMIT'],
  ["PREPARE/**/TRANSACTION'x'", 'PREPARE TRANSACTION'],
  ['ROLLBACK TO trial', null],
  ['rollback transaction to savepoint trial', null],
  ['PREPARE adding AS SELECT CASE WHEN true THEN 1 END', null],
  [`SELECT 'it''s; COMMIT', "a; END" -- ; ABORT`, null],
  [String.raw`SELECT E'\'; COMMIT'`, null],
  ['DO $body$ BEGIN PERFORM $$;$$; END $body$; DO $$ BEGIN NULL; END $$', null],
])('%j ends a transaction by %s', (sql, command) => {
  expect(endingCommand(sql)).toBe(command);
});
