/** The other half of simulatedCold.system.test.ts. */
import { test } from "node:test";
import { needsPython36 } from "./node";
import { runPytest } from "./pytest";

test("the simulation of hot standby", needsPython36, (t) => runPytest(t, "test_simulation and not cold"));
