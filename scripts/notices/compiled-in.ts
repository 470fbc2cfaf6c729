/** What the native and WebAssembly binaries of libraries contain besides their own code. */
import { join } from 'node:path';

export interface Library {
  readonly name: string;
  readonly version?: string;
  /** An SPDX expression. */
  readonly license: string;
  readonly author?: string;
  readonly purl: string;
  /** The URL of its repository, if its licence obliges a distributor to name that. */
  readonly sources?: string;
  /** The paths of its licence texts. */
  readonly texts: readonly string[];
}

const ROOT = join(import.meta.dirname, '../..');
const LEVEL_SOURCES = 'node_modules/classic-level/deps';

/**
 * The crates that automerge-wasm depends on for the target wasm32, without macros. A version is given where the binary
 * records it.
 */
const AUTOMERGE_CRATES: readonly Library[] = [
  ...crates(
    'MIT OR Apache-2.0',
    `block-buffer cfg-if chacha20 console_error_panic_hook const-oid crypto-common digest dlmalloc@0.2.11 ed25519 either
    flate2 futures-core futures-task futures-util getrandom hashbrown@0.17.0 hex@0.4.3 hybrid-array itertools@0.15.0
    itoa js-sys@0.3.107 leb128 once_cell pin-project-lite rand@0.10.5 rand_core rustc-hash serde serde_bytes
    serde_core@1.0.230 serde_json@1.0.157 sha2 signature smol_str@0.3.7 thiserror typenum unicode-segmentation@1.14.0
    wasm-bindgen@0.2.130 web-sys zeroize`,
  ),
  ...crates('MIT', 'serde-wasm-bindgen@0.6.5 slab tracing tracing-core@0.1.37 zmij'),
  ...crates('BSD-3-Clause', 'curve25519-dalek@5.1.0 ed25519-dalek subtle'),
  ...crates('Unlicense OR MIT', 'memchr'),
  ...crates('Zlib', 'zlib-rs@0.6.10'),
  ...crates('Zlib OR Apache-2.0 OR MIT', 'tinyvec@1.13.3'),
  // These two are in the repository of Automerge, under its licence.
  ...['automerge', 'hexane'].map(name =>
    compiled(`cargo/${name}`, undefined, 'MIT', 'node_modules/@automerge/automerge/LICENSE'),
  ),
  // The standard library.
  compiled('github/rust-lang/rust', '7c61a357e', 'MIT OR Apache-2.0'),
];

/** Its runtime and standard library. */
const ASSEMBLY_SCRIPT = compiled('npm/assemblyscript', undefined, 'Apache-2.0');

/**
 * A new version of a library fails the build until its entry is checked against its `CMakeLists.txt`, `binding.gyp` or
 * `Cargo.toml`.
 */
export const COMPILED_IN: Readonly<Record<string, readonly Library[]>> = {
  'sodium-native@5.3.0': [
    compiled('github/jedisct1/libsodium', '1.0.22', 'ISC', 'scripts/notices/libsodium.txt'),
    compiled('github/holepunchto/libjstl', '1890183', 'Apache-2.0'),
    compiled('github/holepunchto/libnapish', '8cbfe78', 'Apache-2.0'),
    compiled('generic/pbkdf2', undefined, 'BSD-2-Clause', 'scripts/notices/pbkdf2.txt'),
  ],
  'secp256k1@5.0.2': [
    compiled('github/bitcoin-core/secp256k1', undefined, 'MIT', 'node_modules/secp256k1/src/secp256k1/COPYING'),
  ],
  'classic-level@3.0.0': [
    compiled('github/google/leveldb', '1.20', 'BSD-3-Clause', `${LEVEL_SOURCES}/leveldb/leveldb-1.20/LICENSE`),
    // The version that its headers state.
    compiled('github/google/snappy', '1.1.4', 'BSD-3-Clause', `${LEVEL_SOURCES}/snappy/snappy/COPYING`),
  ],
  '@automerge/automerge@3.6.0': AUTOMERGE_CRATES,
  // The crates that its binary names.
  '@platformatic/wasm-utils@0.5.0': [
    ...crates('MIT', 'lz4_flex@0.12.0 twox-hash@2.1.2'),
    ...crates('BSD-3-Clause', 'snap@1.1.1'),
    ...crates('MIT OR Apache-2.0', 'dlmalloc@0.2.11'),
    compiled('github/rust-lang/rust', '01f6ddf75', 'MIT OR Apache-2.0'),
  ],
  'undici@8.14.1': [compiled('github/nodejs/llhttp', undefined, 'MIT', 'scripts/notices/llhttp.txt')],
  '@chainsafe/as-chacha20poly1305@0.1.0': [ASSEMBLY_SCRIPT],
  '@chainsafe/as-sha256@1.2.5': [ASSEMBLY_SCRIPT],
};

function compiled(path: string, version: string | undefined, license: string, text?: string): Library {
  return {
    name: path.split('/').at(-1)!,
    ...(version && { version }),
    license,
    purl: `pkg:${path}${version ? `@${version}` : ''}`,
    texts: text ? [join(ROOT, text)] : [],
  };
}

/** `list` has names with or without `@version`. Those that are not under Apache-2.0 have their text in `crates/`. */
function crates(license: string, list: string): Library[] {
  return list.split(/\s+/).map(each => {
    const [name, version] = each.split('@');
    const text = license.includes('Apache-2.0') ? undefined : `scripts/notices/crates/${name}.txt`;
    return compiled(`cargo/${name}`, version, license, text);
  });
}
