/** All that pytest finds, except for the simulation. */
import { test } from "node:test";
import { needsPython36 } from "./node";
import { runPytest } from "./pytest";

test("pytest", needsPython36, (t) => runPytest(t, "not test_simulation"));
