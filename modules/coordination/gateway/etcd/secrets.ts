/** Keeps the Secrets of Kubernetes off the ledger, where every member could read them for ever. */
import { status } from '@grpc/grpc-js';
import type { Bytes } from '../../../../ledger/types/bytes.ts';
import { EtcdError } from './errors.ts';

const ENCRYPTED = 'k8s:enc:';
const DEFAULT_FOLDER = '/registry/secrets/';
/** Under any `--etcd-prefix`: a namespace and a name. */
const KEY_OF_SECRET = /(^|\/)secrets\/[^/]+\/[^/]+$/;
/** How one begins in protobuf, and in JSON. */
const BEGINNINGS = ['k8s\0\n\x0c\n\x02v1\x12\x06Secret', '{"kind":"Secret",', '{"apiVersion":"v1","kind":"Secret",'];
const BEGINNING_BYTES = 40;

const viewOf = ({ buffer, byteOffset, length }: Bytes): Buffer => Buffer.from(buffer, byteOffset, length);

export function isPlainSecret(key: Bytes, value: Bytes): boolean {
  const beginning = viewOf(value).toString('latin1', 0, BEGINNING_BYTES);
  if (beginning === '' || beginning.startsWith(ENCRYPTED)) return false;
  if (BEGINNINGS.some(each => beginning.startsWith(each))) return true;
  const path = viewOf(key).toString('latin1');
  // Other programs have such keys too. Each of the encodings of Kubernetes spells out the kind.
  return path.startsWith(DEFAULT_FOLDER) || (KEY_OF_SECRET.test(path) && viewOf(value).includes('Secret'));
}

export const plainSecret = (): EtcdError =>
  new EtcdError(
    status.FAILED_PRECONDITION,
    'a Kubernetes Secret that is not encrypted would be readable by every member of the Quorate network for ever: ' +
      'start kube-apiserver with --encryption-provider-config, and a provider such as secretbox or kms for secrets',
  );
