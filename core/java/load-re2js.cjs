// Loads re2js when it is first needed. Unlike `import()`, this is synchronous, and bundlers still find the package.
/** @type {() => unknown} */
exports.loadRe2js = () => require("re2js");
