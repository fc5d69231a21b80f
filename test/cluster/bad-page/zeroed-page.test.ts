import { test } from "node:test";
import { walk } from "./walk.ts";

test("A killed single server survives a zeroed page in each file of its metadata", (t) => walk(t, "killed", "page"));
