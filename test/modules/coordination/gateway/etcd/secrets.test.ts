import { expect, it } from 'vitest';
import { isPlainSecret } from '../../../../../modules/coordination/gateway/etcd/secrets.ts';

const PROTOBUF = 'k8s\0\n\x0c\n\x02v1\x12\x06Secret\x12\x07hunter2';
const isSecret = (key: string, value: string): boolean => isPlainSecret(Buffer.from(key), Buffer.from(value, 'latin1'));

it.each([
  ['/registry/secrets/default/db', 'anything'],
  ['/cluster-2/secrets/default/db', PROTOBUF],
  ['/secrets/default/db', 'apiVersion: v1\ndata:\n  password: aHVudGVyMg==\nkind: Secret\n'],
  ['/a/b/secrets/default/db', '\xd9\xd9\xf7\xa2\x44kind\x46Secret'],
  ['copy', PROTOBUF],
  ['copy', '{"kind":"Secret","apiVersion":"v1","data":{}}'],
])('finds a Secret at %s', (key, value) => {
  expect(isSecret(key, value)).toBe(true);
});

it.each([
  ['/registry/secrets/default/db', 'k8s:enc:secretbox:v1:Secret:\x01\x02'],
  ['/registry/secrets/default/db', ''],
  ['/registry/configmaps/secrets/db', 'k8s\0\n\x0f\n\x02v1\x12\x09ConfigMap Secret'],
  ['/registry/example.com/stores/default/db', '{"apiVersion":"example.com/v1","kind":"SecretStore"}'],
  ['/vault/logical/secrets/team/db', '\0\0\0\x01\x02ciphertext'],
])('takes what is encrypted, or something else, at %s', (key, value) => {
  expect(isSecret(key, value)).toBe(false);
});
