/** The part of the simulation for `waitForQuorum: false`. */
import { test } from "node:test";
import { needsPytest, runPytest } from "./pytest";

test("the simulation of the gate", needsPytest(), (t) => runPytest(t, "test_simulation and with_a_gate"));
