// All types: the module API and the test API.

/// <reference path="./dgate.d.ts" />
/// <reference path="./web.d.ts" />
/// <reference path="./imports.d.ts" />
/// <reference path="./test.d.ts" />
