import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { test } from "node:test";
import { newBlobId } from "../../../node/base/ids.ts";
import { markTransient } from "../../../node/base/transient-buffers.ts";
import { encodeMessage } from "../../../node/peers/rpc/exchange.ts";
import type { SocketConnection } from "../../../node/peers/transport/connection.ts";
import { encodeFrame, frameTypes } from "../../../node/peers/transport/frames.ts";
import type { CopyPlan } from "../../../node/service/deposit/copies.ts";
import { CopyFanOut } from "../../../node/service/deposit/copy-fan-out.ts";
import type { ServiceOptions } from "../../../node/service/options.ts";
import { pair, startFakePeer } from "../../peers/support/pair.ts";
import { neverLate } from "../../support/peer-delays.ts";

/** Fits into one frame, but exceeds the operating system's socket buffers. */
const longBytes = 15 * 1024 * 1024;

test("Copies: bytes in flight to a node that refuses mid-stream are still sent intact", async () => {
  const { cluster, coordinator, holder } = await pair();
  const started = Promise.withResolvers<{ readonly line: SocketConnection; readonly number: number }>();
  const arrived = Promise.withResolvers<Buffer>();
  await startFakePeer(
    cluster,
    holder.id,
    ({ type, number, payload }, line) => {
      if (type === frameTypes.call) return line.send(encodeFrame("piece", number), "bulk");
      if (payload.length > 1) return arrived.resolve(payload);
      line.pause();
      started.resolve({ line, number });
    },
    (socket) => socket.on("close", () => arrived.reject(new Error("the connection broke"))),
  );
  const client = coordinator.client();
  const fanOut = new CopyFanOut(
    { self: coordinator.id, delays: neverLate(), replication: { members: () => [] } } as unknown as ServiceOptions,
    { candidates: [holder.id], count: 1 } as unknown as CopyPlan,
    undefined,
  );
  await fanOut.open((node) => client.openSink(node, newBlobId()));
  await fanOut.write([Buffer.alloc(1)]);
  const { line, number } = await started.promise;
  const bytes = randomBytes(longBytes);
  const writing = fanOut.write([markTransient(Buffer.from(bytes))]);
  line.send(encodeMessage("refusal", number, { code: "not-enough-space", detail: "full" }), "urgent");
  assert.equal(await writing, false, "the chunk may not be freed");
  assert.deepEqual(
    fanOut.failed.map(({ error }) => error.code),
    ["not-enough-space"],
  );
  line.resume();
  assert.ok((await arrived.promise).equals(bytes));
});
