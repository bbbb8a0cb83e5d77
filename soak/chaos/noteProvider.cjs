// Preloaded into the Node.js processes of a chaos stack. A process that loads this package's provider leaves a file
// named after its pid in $HOME, which tells it apart from a process in which only Pulumi's own code has run.
/* global require, process */
/* eslint-disable @typescript-eslint/no-require-imports -- --require needs CommonJS */
const { writeFileSync } = require("node:fs");
const Module = require("node:module");

const original = Module.prototype.require;
Module.prototype.require = function (id) {
  if (id === "pulumi-pacemaker/provider") writeFileSync(`${process.env.HOME}/provider-${process.pid}`, "");
  return original.call(this, id);
};
