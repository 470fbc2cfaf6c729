/** Derives the key of each wallet from its passphrase only once in a process, as that takes a quarter of a second. */
import crypto from 'node:crypto';

const IS_REMEMBERING = Symbol.for('remembers derived keys');
const derivedKeys = new Map<string, Buffer<ArrayBuffer>>();
const { scrypt } = crypto;

const scryptOnce = ((passphrase: Uint8Array, salt: Uint8Array, length, options, done) => {
  const id = JSON.stringify([[...passphrase], [...salt], length, options]);
  const known = derivedKeys.get(id);
  if (known) return void setImmediate(done, null, known);
  scrypt(passphrase, salt, length, options, (error, key) => {
    if (!error) derivedKeys.set(id, key);
    done(error, key);
  });
}) as typeof scrypt;

// This runs before each file.
if (!(IS_REMEMBERING in scrypt)) crypto.scrypt = Object.assign(scryptOnce, { [IS_REMEMBERING]: true });
