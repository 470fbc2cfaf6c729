/** All that needs the library for ABIs. Import it dynamically. */
export { Decoder } from './decoder.ts';
export { allViews, oneView } from './views.ts';
