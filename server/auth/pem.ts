/** The parts of a PEM file (RFC 7468). Node's `crypto` reads only the first one. */
export const pemBlocks = (text: string): string[] =>
  text.match(/-----BEGIN ([^-]+)-----[\s\S]*?-----END \1-----/g) ?? [];

export const isCertificate = (pem: string): boolean => pem.startsWith('-----BEGIN CERTIFICATE-----');
