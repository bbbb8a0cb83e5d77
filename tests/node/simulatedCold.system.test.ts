/** The simulation has three files, so that they run side by side. */
import { test } from "node:test";
import { needsPytest, runPytest } from "./pytest";

test("the simulation of cold standby", needsPytest(), (t) => runPytest(t, "test_simulation and cold"));
