import * as baton from "baton-client";
import * as vitest from "vitest";
import cases from "./cases.cjs";

cases(baton, vitest, vitest.vi);
