/** The other half of simulatedCold.system.test.ts. */
import { test } from "node:test";
import { needsPytest, runPytest } from "./pytest";

test("the simulation of hot standby", needsPytest(), (t) => runPytest(t, "test_simulation and not cold"));
