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

const { loaded, failure } = load();

/** Null if it does not load on this system. */
export const sodium: Sodium | null = loaded;

/** Why {@link sodium} is null. */
export const sodiumFailure: string | null = failure;

/** Casts bytes to the type that the binding declares. It accepts any view, so a copy would only cost time. */
export const view = (bytes: Uint8Array): Buffer => bytes as Buffer;
