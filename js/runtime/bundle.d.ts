// Functions that tools/lazy-bundle.mjs provides. In its bundle a file runs when one of its exports
// is first used, so a file that is needed for its side effects must be imported as `import "./file"`.

// Returns the exports of a file if it has run, without running it. The argument must be a literal.
declare function ifLoaded(file: string): unknown;

// Sets the function that numbers VM entries. The loader uses it to retry an interrupted load.
declare function setEntryCounter(counter: () => number): void;
