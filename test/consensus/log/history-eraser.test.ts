import assert from "node:assert/strict";
import { test } from "node:test";
import { logIndex, term } from "../../../node/base/ids.ts";
import { HistoryEraser } from "../../../node/consensus/log/history-eraser.ts";
import { LogRetention } from "../../../node/consensus/log/log-retention.ts";

const through = logIndex(100);
const ready = { base: 0, last: 100, lastTerm: 2, synced: 100, peerHas: 100, isPeerActive: true };

for (const [claim, change, base] of [
  ["even the most recent entries are trimmed", {}, 100],
  ["later entries stay", { last: 120, synced: 120, peerHas: 120 }, 100],
  ["it waits for a peer that lags", { peerHas: 99 }, 0],
  ["it waits for a peer that is down", { peerHas: 99, isPeerActive: false }, 0],
  ["it waits for the catalog's sync", { synced: 99 }, 0],
  ["it waits for its own log's write", { last: 99 }, 0],
  ["it waits while its log's last entries may be replaced", { lastTerm: 1 }, 0],
] as const)
  test(`History eraser: ${claim}`, async (t) => {
    const state = { ...ready, ...change };
    const log = {
      size: { entries: state.last, sizeBytes: state.last },
      indexBeforeLast: (sizeBytes: number) => logIndex(Math.max(state.base, state.last - sizeBytes)),
      positionAt: (index: number) => ({ index: logIndex(index), term: term(state.lastTerm) }),
      eraseTrimmed: async () => true,
    };
    const diskUsage = async () => ({ catalogBytes: 0, freeBytes: 1000 });
    const demands = () => [{ after: logIndex(state.peerHas), isActive: state.isPeerActive }];
    const limits = { keepEntries: 50, keepBytes: 50, activePeerBytes: 1000 };
    const ratios = { activePeerCatalogRatio: 1, awayPeerCatalogRatio: 1 };
    const eraser = new HistoryEraser({
      catalog: { eraseDeleted: async () => true },
      log,
      retention: new LogRetention({ log, diskUsage, demands, ...limits, ...ratios }),
      diskUsage,
      applied: () => logIndex(state.synced),
      term: () => term(2),
      trim: async ({ index }) => void (state.base = index),
    });
    await eraser.eraseCatalog(t.signal);
    assert.deepEqual([await eraser.trimLog(through), state.base], [base === through, base]);
  });
