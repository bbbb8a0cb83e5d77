/** The part of the simulation that the two files beside this one leave. */
import { test } from "node:test";
import { needsPytest, runPytest } from "./pytest";

test("the simulation of hot standby", needsPytest(), (t) =>
  runPytest(t, "test_simulation and not cold and not with_a_gate"),
);
