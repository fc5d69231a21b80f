/** Checks that configuration errors state what a setting must be, and never quote the validator. */

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { z } from "zod";
import { readConfig, schema } from "../../node/config/config.ts";
import { temporaryFolder } from "../support/serve.ts";

type Path = readonly (string | number)[];

const file = join(temporaryFolder({ after }), "cluster.json");
const address = (port: number) => ({ host: "localhost", port });
const valid = {
  cluster: "test",
  secret: "0123456789abcdef",
  adminToken: "fedcba9876543210",
  nodes: [{ id: "n1", dataDir: "data", api: address(4001), peer: address(4101) }],
};

/** Returns the path of every setting in a JSON schema, including list entries and the values of maps. */
function pathsOf(setting: unknown, path: Path = []): readonly Path[] {
  if (typeof setting !== "object") return [];
  const { properties = {}, items, additionalProperties } = setting as z.core.JSONSchema.BaseSchema;
  return [
    path,
    ...Object.entries(properties).flatMap(([key, child]) => pathsOf(child, [...path, key])),
    ...pathsOf(items, [...path, 0]),
    ...pathsOf(additionalProperties, [...path, "GLACIER"]),
  ];
}

function withValue(parent: unknown, [key, ...rest]: Path, value: unknown): unknown {
  if (key === undefined) return value;
  const child = withValue((parent as Record<string, unknown> | undefined)?.[key], rest, value);
  return typeof key === "number" ? [child] : { ...(parent as object), [key]: child };
}

function problemsWith(path: Path, value: unknown): readonly string[] {
  writeFileSync(file, JSON.stringify(withValue(valid, path, value)));
  const result = readConfig(file, {});
  return "problems" in result ? result.problems : [];
}

test("Configuration errors: every setting rejects wrong values with its path and a plain requirement", () => {
  const paths = pathsOf(z.toJSONSchema(schema, { io: "input", unrepresentable: "any" }));
  assert.ok(paths.some((path) => path.join(".") === "nodes.0.s3.listen.port"));
  const values = [null, true, -1, 0, 1.5, 1e20, "", "? ?", "x".repeat(300), [], [null], {}, { "? ?": 1 }];
  for (const path of paths) {
    const name = z.core.toDotPath(path) || "(file)";
    const problems = values.flatMap((value) => problemsWith(path, value));
    assert.ok(
      problems.some((problem) => problem.startsWith(`${name}: must `)),
      name,
    );
    for (const problem of problems) {
      assert.match(problem, /^[^:]+: (must (be|have|not) |missing|unknown key)/);
      assert.doesNotMatch(problem, /invalid|expected|received|too (small|big)|[<>]|undefined|documented|another type/i);
    }
  }
});

test("Configuration errors: each kind of mistake has its own message", () => {
  const cases: readonly (readonly [Path, unknown, string])[] = [
    [["cluster"], undefined, "cluster: missing"],
    [["cluster"], "", "cluster: must not be empty"],
    [["cluster"], 1, "cluster: must be a string in double quotes"],
    [["cluster"], "x".repeat(65), "cluster: must have at most 64 characters"],
    [["nodes"], [], "nodes: must not be empty"],
    [["nodes"], {}, "nodes: must be a list in square brackets"],
    [["raft"], 1, "raft: must be an object in curly braces"],
    [["registration"], "closed", 'registration: must be "open" or "admin"'],
    [["defaultReplicas"], "2", "defaultReplicas: must be an integer"],
    [["defaultReplicas"], 1.5, "defaultReplicas: must be an integer"],
    [["defaultReplicas"], 0, "defaultReplicas: must be at least 1"],
    [["keepVersionsDays"], "7", "keepVersionsDays: must be a number"],
    [["nodes", 0, "api", "port"], 70_000, "nodes[0].api.port: must be at most 65535"],
    [["repair", "maxMiBPerSecond"], 0, "repair.maxMiBPerSecond: must be greater than 0"],
    [["s3", "domains", 0], "a b", "s3.domains[0]: must be a host name such as s3.example.org"],
    [["s3", "storageClasses", "cold"], 1, "s3.storageClasses.cold: must be an upper-case name such as ONEZONE_IA"],
  ];
  for (const [path, value, message] of cases) assert.deepEqual(problemsWith(path, value), [message]);
});
