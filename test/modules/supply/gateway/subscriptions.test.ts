import { expect, it } from 'vitest';
import { isAllowed, parseAllowedHosts } from '../../../../modules/supply/gateway/subscriptions/allowed-hosts.ts';
import { nextRun } from '../../../../modules/supply/gateway/subscriptions/controls.ts';
import { checkTarget } from '../../../../modules/supply/gateway/subscriptions/webhook.ts';

it.each([
  [{ hour: '1', minute: '5' }, '2026-06-02T01:05:00'],
  [{ minute: '0,30' }, '2026-06-01T01:30:00'],
  [{ second: '[10-20]' }, '2026-06-01T01:05:10'],
  [{ dayOfWeek: '7' }, '2026-06-07T00:00:00'],
  [{ dayOfMonth: '13', dayOfWeek: '5' }, '2026-11-13T00:00:00'],
])('after Monday, 1 June at 01:05 UTC, runs %j at %s', (schedule, next) => {
  expect(nextRun(schedule, Date.parse('2026-06-01T01:05:00Z'))).toBe(Date.parse(`${next}Z`));
});

it.each([
  ['https://erp.example:8443/in', true],
  ['https://shop.example/', true],
  ['http://shop.example/', false],
  ['https://sub.erp.example/', false],
  ['https://erp.example.other.example/', false],
  ['https://erp.example@other.example/', false],
  ['http://[0:0:0:0:0:0:0:1]:9000/', true],
])('compares the host and port of %s with the list: %s', (url, expected) => {
  expect(isAllowed(parseAllowedHosts('ERP.example, shop.example:443,[::1]:9000'), new URL(url))).toBe(expected);
});

it.each(['https://erp.example', 'erp.example/in', '*', '', 'erp.example:99999'])('refuses %j as a host', text => {
  expect(() => parseAllowedHosts(text)).toThrow(/write hosts like/);
});

it('sends no password to another machine in clear', () => {
  const check = (dest: string) => () =>
    checkTarget(parseAllowedHosts('erp.example,127.0.0.1'), { dest, signatureToken: null });
  expect(check('http://erp:pw@erp.example/')).toThrow(/^the password would travel to http:\/\/erp.example\/ unencr/);
  for (const dest of ['https://erp:pw@erp.example/', 'http://erp.example/', 'http://erp:pw@127.0.0.1/'])
    expect(check(dest)).not.toThrow();
});
