/** Loads libsodium. Its binary for Linux needs glibc 2.33, and some platforms have none. */
import { createRequire } from 'node:module';
import type library from 'sodium-native';

export type Sodium = typeof library;

function load(): { readonly loaded: Sodium | null; readonly failure: string | null } {
  try {
    // A static import cannot be caught, and with a top-level await, `require('quorate')` would fail.
    return { loaded: createRequire(import.meta.url)('sodium-native') as Sodium, failure: null };
  } catch (error) {
    // The cause is the system's own explanation. Further lines only list paths.
    const { message } = ((error as Error).cause ?? error) as Error;
    return { loaded: null, failure: message.split('\n')[0]! };
  }
}

let result: ReturnType<typeof load> | undefined;

/** Loads it with the first call, because many commands need none. `loaded` is null if that fails, and `failure` says why. */
export function loadSodium(): ReturnType<typeof load> {
  result ??= load();
  return result;
}

/** Casts bytes to the type that the binding declares. It accepts any view, so a copy would only cost time. */
export const view = (bytes: Uint8Array): Buffer => bytes as Buffer;
