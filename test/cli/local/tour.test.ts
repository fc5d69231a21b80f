import assert from "node:assert/strict";
import { test } from "node:test";
import { localNodes } from "../../../cli/local/cluster-file.ts";
import { firstStepsText } from "../../../cli/local/startup-text.ts";
import { tourSteps } from "../../../cli/local/tour.ts";
import { readmeBlocks } from "../../support/tour.ts";

const nodesOf = (count: number) =>
  localNodes({ count, apiPort: (index) => 4001 + index, peerPort: (index) => 4101 + index, dataDir: (id) => id });

test("Tour: npm start prints the README's steps, and afterwards none that needs the killed node", () => {
  const credentials = { clientId: "id", secret: "secret" };
  const text = firstStepsText({ credentials, isNewClient: true, nodes: nodesOf(3), dataDir: "data", adminToken: "t" });
  const [, ...printed] = text.split(/^.* # .*\n/m).map((step) => step.replaceAll(/^ {2}/gm, "").trim());
  const readme = readmeBlocks()
    .slice(0, -1)
    .map((block) => block.replace(/^C=.*/, "C=id:secret"));
  assert.deepEqual(printed, [...readme, "deposito login http://127.0.0.1:4003 --user id"]);
});

test("Tour: it asks for a second replica from two nodes on, and kills a node from three on", () => {
  const verbs = (count: number) => tourSteps("curl", nodesOf(count), "data").map(([title]) => title.split(" ")[0]);
  assert.deepEqual(verbs(1), ["Deposit", "Read"]);
  assert.deepEqual(verbs(2), ["Deposit", "Ask", "Read"]);
  assert.deepEqual(verbs(3), ["Deposit", "Ask", "Kill"]);
});
