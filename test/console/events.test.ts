/** Tests the console's event log against a fake node, without a browser. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { until } from "../support/until.ts";
import { FakePage } from "./support/fake-page.ts";

test("Console: consecutive file events share one log entry, so that a node failure stays visible", async () => {
  const page = await FakePage.open();
  const { signInClient } = await import("../../console/state/session.ts");
  const { followEvents, eventLog } = await import("../../console/state/events.ts");
  await signInClient({ clientId: "ann", secret: page.secret });
  const end = followEvents(() => undefined);
  await until("the event stream is open", () => page.streams.size === 1);
  const emit = (type: string, data: object) => {
    for (const stream of page.streams) stream.write(`event: ${type}\ndata: ${JSON.stringify(data)}\n\n`);
  };
  emit("node", { id: "n2", state: "up" });
  emit("node", { id: "n2", state: "down" });
  for (let at = 0; at < 1000; at += 1) emit("file", { name: `f${at % 500}`, version: at, present: 1, replicas: 2 });
  await until("one entry has all files", () => eventLog.value[0]?.files?.size === 500);
  emit("node", { id: "n2", state: "up" });
  emit("file", { name: "later", version: 1, present: 2, replicas: 2 });
  await until("the events are logged", () => eventLog.value.length === 4);
  assert.deepEqual(
    eventLog.value.map(({ event, files }) => (event.type === "node" ? event.state : files?.size)),
    [1, "up", 500, "down"],
  );
  end();
});
