/** Certificates for tests, made by the command `openssl`. */
import { execFileSync, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { needs } from './needs.ts';

export const OPENSSL = needs('openssl', spawnSync('openssl', ['version']).status === 0);

export interface Certificate {
  readonly cert: string;
  readonly key: string;
}

/** Writes NAME.pem and NAME.key, and returns their paths. Without an issuer, or without a host, it is an authority. */
export function createCertificate(
  directory: string,
  name: string,
  issuer?: Certificate,
  host: string | null = 'IP:127.0.0.1',
): Certificate {
  const [cert, key] = [join(directory, `${name}.pem`), join(directory, `${name}.key`)];
  const request = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2'.split(' ');
  const extensions = host === null ? [] : ['-addext', `subjectAltName=${host}`, '-addext', 'basicConstraints=CA:FALSE'];
  const signed = issuer ? ['-CA', issuer.cert, '-CAkey', issuer.key, ...extensions] : [];
  execFileSync('openssl', [...request, '-subj', `/CN=${name}`, '-out', cert, '-keyout', key, ...signed], {
    stdio: 'pipe',
  });
  return { cert, key };
}
