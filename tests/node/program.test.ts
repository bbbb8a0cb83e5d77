import assert from "node:assert/strict";
import { test } from "node:test";
import { referencesOf } from "../../provider/src/node/program";

for (const [statement, module] of [
  ["from pulumi_pacemaker.base.cache import Cache", "base/cache"],
  ["from pulumi_pacemaker.base import (\n    log,\n    cache,\n)", "base/cache"],
  ["from pulumi_pacemaker.base.cache import *", "base/cache"],
  ["from pulumi_pacemaker import base", "base/__init__"],
  ["    import os, pulumi_pacemaker.base.cache as cache", "base/cache"],
  ["from . import memory", "check/memory"],
  ["from .memory import Memory", "check/memory"],
  ["from ..base import cache", "base/cache"],
])
  test(`a program gets the module of ${JSON.stringify(statement)}`, () => {
    assert.ok(referencesOf("pulumi_pacemaker/check/monitor.py", statement!).includes(`pulumi_pacemaker/${module}.py`));
  });
