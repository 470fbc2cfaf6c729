// Written by `npm run generate` from the declarations of the modules.
// biome-ignore-all format: generated

export const MODULE_SETTINGS = {"collections":{"memberMb":{"initial":10240,"min":1,"max":100000000,"summary":"megabytes that the versions of one member may take in the private collections of this node; give all nodes of a collection the same"},"repairMegabits":{"initial":80,"min":1,"max":100000,"summary":"how fast this node fetches the versions that it has missed, in Mbit/s"}}} as const;
