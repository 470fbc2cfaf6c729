/** Units of measure, which events give by their code in UN/ECE Recommendation 20. */

/** Symbols of units by their code. */
export const UNIT_SYMBOLS: ReadonlyMap<string, string> = new Map(
  Object.entries({
    KGM: 'kg',
    GRM: 'g',
    TNE: 't',
    LTR: 'l',
    MLT: 'ml',
    MTR: 'm',
    MTK: 'm²',
    MTQ: 'm³',
    CEL: '°C',
    FAH: '°F',
    P1: '%',
    GL: 'g/l',
    M1: 'mg/l',
    H29: 'µg/l',
  }),
);

const PIECES = /^(?:ea|each|pcs?|pieces?|items?)$/i;

/** Abbreviations in capitals that have the form of a code, but are none, or that of another unit. */
const MISTAKEN: ReadonlyMap<string, string> = new Map(
  Object.entries({
    KG: 'KGM',
    KGS: 'KGM',
    GR: 'GRM',
    MG: 'MGM',
    LB: 'LBR',
    LBS: 'LBR',
    OZ: 'ONZ',
    ML: 'MLT',
    CL: 'CLT',
    HL: 'HLT',
    LIT: 'LTR',
    MM: 'MMT',
    CM: 'CMT',
    KM: 'KMT',
  }),
);

/** Whether a unit would get a balance of its own by mistake. */
export const isMistakenUnit = (unit: string): boolean => MISTAKEN.has(unit) || unit === 'PC' || unit === 'PCS';

/** Says how to write a unit that is not a code. */
export function unitHint(unit: string): string {
  if (PIECES.test(unit)) return 'leave out the unit of pieces';
  const [code] = [...UNIT_SYMBOLS].find(([, symbol]) => symbol === unit.toLowerCase()) ?? [
    MISTAKEN.get(unit.toUpperCase()),
  ];
  return code === undefined
    ? 'give the unit by its code in UN/ECE Recommendation 20, such as KGM for kg'
    : `write ${code} for ${unit}, the code in UN/ECE Recommendation 20`;
}

export const itemsText = (count: number): string => (count === 1 ? '1 item' : `${count} items`);
