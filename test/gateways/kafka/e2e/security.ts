import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Certificate, createCertificate } from '../../../support/certificates.ts';

export const PASSWORD = 'open sesame ü';

/** Gives a broker a certificate of the authority, and lets the user `exporter` log in with PLAIN at these listeners. */
export function secureSettings(directory: string, authority: Certificate, ...listeners: string[]) {
  const { cert, key } = createCertificate(directory, 'broker', authority);
  const keystore = join(directory, 'keystore.pem');
  writeFileSync(keystore, readFileSync(key, 'utf8') + readFileSync(cert, 'utf8'));
  const users = `user_exporter="${PASSWORD.replace('ü', '\\u00fc')}"`;
  const plain = `org.apache.kafka.common.security.plain.PlainLoginModule required ${users};`;
  return {
    'ssl.keystore.type': 'PEM',
    'ssl.keystore.location': keystore,
    'ssl.truststore.type': 'PEM',
    'ssl.truststore.location': authority.cert,
    'sasl.enabled.mechanisms': 'PLAIN',
    ...Object.fromEntries(listeners.map(name => [`listener.name.${name}.plain.sasl.jaas.config`, plain])),
  };
}
