export const collectionsSettings = {
  collections: {
    memberMb: {
      initial: 10_240,
      min: 1,
      max: 100_000_000,
      summary:
        'megabytes that the versions of one member may take in the private collections of this node; give all nodes ' +
        'of a collection the same',
    },
    repairMegabits: {
      initial: 80,
      min: 1,
      max: 100_000,
      summary: 'how fast this node fetches the versions that it has missed, in Mbit/s',
    },
  },
} as const;
