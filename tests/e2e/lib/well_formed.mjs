// A polyfill for Debian 12's Node.js 18.
String.prototype.toWellFormed ??= function () {
    return Buffer.from(String(this)).toString();
};
