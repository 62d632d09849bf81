// Chart library: a separate bundle, loaded when the first graph is shown.
export { default } from 'uplot';
