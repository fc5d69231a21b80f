import type { Fault } from "./fault.ts";
import { networkFaults } from "./network-faults.ts";
import { processFaults } from "./process-faults.ts";
import { storageFaults } from "./storage-faults.ts";

/** Every way to hurt a cluster. */
export const allFaults: readonly Fault[] = [...processFaults, ...networkFaults, ...storageFaults];
