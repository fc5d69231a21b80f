// Loaded into a node before its own code: its log is trimmed after some hundred entries instead of some thousand.
import { systemEnvironment } from "../../node/startup/environment.ts";

const short = {
  syncEveryEntries: 250,
  keepEntries: 250,
  activePeerBytes: 1 << 14,
  activePeerCatalogRatio: 0,
  awayPeerCatalogRatio: 0,
};
Object.assign(systemEnvironment, { tuning: { ...systemEnvironment.tuning, ...short } });
