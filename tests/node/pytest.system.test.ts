/** All that pytest finds, except for the simulation. */
import { test } from "node:test";
import { needsPytest, runPytest } from "./pytest";

test("pytest", needsPytest(), (t) => runPytest(t, "not test_simulation"));
