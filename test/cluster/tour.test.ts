import assert from "node:assert/strict";
import { globSync } from "node:fs";
import { test } from "node:test";
import { shellQuote } from "../../client/display/shell-quote.ts";
import { bundled } from "../support/node-bundle.ts";
import { readmeBlocks, TourCluster } from "../support/tour.ts";

const timeOfDay = /\d\d:\d\d:\d\d/;

test("Tour: the README's steps kill a node that holds a replica, and end with two replicas on the others", async () => {
  await using cluster = new TourCluster();
  await cluster.npmStart();
  const output = await cluster.paste(readmeBlocks().join("\n"));
  const [deposited, changed = "", content = "", ...watched] = output.split("\n");
  assert.equal(deposited, "safe n1:present");
  assert.match(changed, /^safe n1:present n[23]:present$/);
  assert.match(content, timeOfDay);
  assert.equal(watched.pop(), content, "the read through S3");
  assert.deepEqual(watched.at(-1)?.split(" ").sort(), ["n2:present", "n3:present", "safe"]);
  assert.deepEqual(globSync("data/*.pid", { cwd: cluster.home }).sort(), ["data/n2.pid", "data/n3.pid"]);
});

test("Tour: the steps that deposito dev prints do the same with the command", async () => {
  await using cluster = new TourCluster();
  const printed = await cluster.dev(bundled("main"));
  const steps = printed.slice(printed.indexOf("  # "), printed.indexOf("Logs and data"));
  const output = await cluster.paste(`deposito() { node ${shellQuote(bundled("main"))} "$@"; }\n${steps}`);
  const [deposited = "", changed = "", content = ""] = output.split("\n");
  assert.match(deposited, /^created .* 1 replica$/);
  assert.match(changed, /2 replicas +n1, n[23]$/);
  assert.match(content, timeOfDay);
  assert.match(output, /state +safe\n\n.*(\n +n[23] +present.*){2}$/);
});
