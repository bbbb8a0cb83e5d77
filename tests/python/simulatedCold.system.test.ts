/** The simulation has two files, so that they run side by side. */
import { test } from "node:test";
import { needsPython36 } from "./node";
import { runPytest } from "./pytest";

test("the simulation of cold standby", needsPython36, (t) => runPytest(t, "test_simulation and cold"));
