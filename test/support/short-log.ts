// Preloaded into a node: it trims its log after a few hundred entries instead of a few thousand.
import { systemEnvironment } from "../../node/startup/environment.ts";

const short = {
  syncEveryEntries: 250,
  keepEntries: 250,
  activePeerBytes: 1 << 14,
  activePeerCatalogRatio: 0,
  awayPeerCatalogRatio: 0,
};
Object.assign(systemEnvironment, { tuning: { ...systemEnvironment.tuning, ...short } });
