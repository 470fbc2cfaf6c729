/** The words of the Core Business Vocabulary 2.0 and of the GS1 Web Vocabulary that events use, and their URIs. */

export interface Vocabulary {
  /** URI that precedes the words. */
  readonly base: string;
  readonly words: ReadonlySet<string>;
  /** What precedes the same words in their older URN spelling; null: there is none. */
  readonly urn: string | null;
}

const CBV = 'https://ref.gs1.org/cbv/';
const GS1 = 'https://gs1.org/voc/';

const vocabulary = (base: string, urn: string | null, words: string): Vocabulary => ({
  base,
  urn,
  words: new Set(words.trim().split(/\s+/)),
});

export const BIZ_STEP = vocabulary(
  `${CBV}BizStep-`,
  'urn:epcglobal:cbv:bizstep:',
  `accepting arriving assembling collecting commissioning consigning creating_class_instance cycle_counting
   decommissioning departing destroying disassembling dispensing encoding entering_exiting holding inspecting
   installing killing loading other packing picking receiving removing repackaging repairing replacing reserving
   retail_selling sampling sensor_reporting shipping staging_outbound stock_taking stocking storing transporting
   unloading unpacking void_shipping`,
);

export const DISPOSITION = vocabulary(
  `${CBV}Disp-`,
  'urn:epcglobal:cbv:disp:',
  `active available completeness_inferred completeness_verified conformant container_closed container_open damaged
   destroyed dispensed disposed encoded expired in_progress in_transit inactive mismatch_class mismatch_instance
   mismatch_quantity needs_replacement no_pedigree_match non_conformant non_sellable_other partially_dispensed
   recalled reserved retail_sold returned sellable_accessible sellable_not_accessible stolen unavailable unknown`,
);

export const BUSINESS_TRANSACTION = vocabulary(
  `${CBV}BTT-`,
  'urn:epcglobal:cbv:btt:',
  'bol cert desadv inv pedigree po poc prodorder recadv rma testprd testres upevt',
);

export const SOURCE_DESTINATION = vocabulary(
  `${CBV}SDT-`,
  'urn:epcglobal:cbv:sdt:',
  'location owning_party possessing_party',
);

export const ERROR_REASON = vocabulary(`${CBV}ER-`, 'urn:epcglobal:cbv:er:', 'did_not_occur incorrect_data');

export const COMPONENT = vocabulary(
  `${CBV}Comp-`,
  null,
  `altitude axial_distance azimuth easting elevation_angle height latitude longitude northing polar_angle
   spherical_radius x y z`,
);

export const SENSOR_ALERT = vocabulary(GS1, null, 'ALARM_CONDITION ERROR_CONDITION');

export const MEASUREMENT = vocabulary(
  GS1,
  null,
  `AbsoluteHumidity AbsorbedDose AbsorbedDoseRate Acceleration Altitude AmountOfSubstance
   AmountOfSubstancePerUnitVolume Angle AngularAcceleration AngularMomentum AngularVelocity Area Capacitance
   Conductance Conductivity Count Density Dimensionless DoseEquivalent DoseEquivalentRate DynamicViscosity
   ElectricCharge ElectricCurrent ElectricCurrentDensity ElectricFieldStrength Energy Exposure Force Frequency
   Illuminance Inductance Irradiance KinematicViscosity Length LinearMomentum Luminance LuminousFlux
   LuminousIntensity MagneticFlux MagneticFluxDensity MagneticVectorPotential Mass MassConcentration MassFlowRate
   MassPerAreaTime MemoryCapacity MolalityOfSolute MolarEnergy MolarMass MolarVolume Power Pressure RadiantFlux
   RadiantIntensity Radioactivity RelativeHumidity Resistance Resistivity SolidAngle SpecificVolume Speed
   SurfaceDensity SurfaceTension Temperature Time Torque Voltage Volume VolumeFlowRate VolumeFraction VolumetricFlux
   Wavenumber`,
);

/** Other addresses of the same vocabularies. */
const MOVED: readonly (readonly [from: RegExp, to: string])[] = [
  [/^https?:\/\/(?:ns|ref)\.gs1\.org\/cbv\//, CBV],
  [/^https?:\/\/(?:www\.)?gs1\.org\/voc\//, GS1],
];

/**
 * The URI of a word, which may be given as a bare word, a URN or a URI. A URI outside this vocabulary is returned as it
 * is. Null for a word that the vocabulary does not have.
 *
 * Unknown words must be refused. Otherwise a known word with the text of the next field appended to it could give a
 * mere observation the hash of a shipment.
 */
export function wordUri({ base, urn, words }: Vocabulary, text: string): string | null {
  const known = (word: string): string | null => (words.has(word) ? base + word : null);
  if (!text.includes(':')) return known(text);
  if (urn !== null && text.startsWith(urn)) return known(text.slice(urn.length));
  const uri = MOVED.reduce((moved, [from, to]) => moved.replace(from, to), text);
  return uri.startsWith(base) ? known(uri.slice(base.length)) : uri;
}

/** Dispositions that CBV 1.1 renamed. */
const OF_CBV_1_0 = /^(urn:epcglobal:cbv:disp:)non_sellable_(damaged|disposed|expired|no_pedigree_match|recalled)$/;
/** The address of GS1's reference pages, and the spelling of the drafts of EPCIS 2.0. */
const OF_WEB_VOCABULARY = /^https?:\/\/(?:www\.|ref\.)?gs1\.org\/voc\/(?:MT-|MeasurementType-|SensorAlertType-)?(\w+)$/;

/** Like {@link wordUri}, but also reads the spellings of other versions of the vocabularies. */
export function anyWordUri(vocabulary: Vocabulary, text: string): string | null {
  const word = vocabulary.base === GS1 ? OF_WEB_VOCABULARY.exec(text)?.[1] : undefined;
  return wordUri(vocabulary, word !== undefined && vocabulary.words.has(word) ? word : renamedWord(vocabulary, text));
}

const SENSOR_WORD = /^https?:\/\/(?:www\.)?gs1\.org\/voc\/([\w-]+)$/;

/**
 * The URI of a word that {@link anyWordUri} lacks, if it is written with the namespace of the GS1 Web Vocabulary, which
 * keeps growing. No rule depends on these words, and without `=` none can include the next field.
 */
export function unlistedWordUri({ base }: Vocabulary, text: string): string | null {
  const word = base === GS1 ? SENSOR_WORD.exec(text)?.[1] : undefined;
  return word === undefined ? null : GS1 + word;
}

export const renamedWord = (vocabulary: Vocabulary, text: string): string =>
  vocabulary === DISPOSITION ? text.replace(OF_CBV_1_0, '$1$2') : text;

export const shipping = `${BIZ_STEP.base}shipping`;
export const receiving = `${BIZ_STEP.base}receiving`;
export const accepting = `${BIZ_STEP.base}accepting`;
export const voidShipping = `${BIZ_STEP.base}void_shipping`;
export const retailSelling = `${BIZ_STEP.base}retail_selling`;
export const dispensing = `${BIZ_STEP.base}dispensing`;
export const partiallyDispensed = `${DISPOSITION.base}partially_dispensed`;
export const recalled = `${DISPOSITION.base}recalled`;
export const stolen = `${DISPOSITION.base}stolen`;
export const destroyed = `${DISPOSITION.base}destroyed`;
export const expired = `${DISPOSITION.base}expired`;
export const returned = `${DISPOSITION.base}returned`;
export const possessingParty = `${SOURCE_DESTINATION.base}possessing_party`;
export const owningParty = `${SOURCE_DESTINATION.base}owning_party`;
export const location = `${SOURCE_DESTINATION.base}location`;
