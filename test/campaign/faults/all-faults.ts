/** The list of all faults that a campaign can inject. */

import type { Fault } from "./fault.ts";
import { networkFaults } from "./network-faults.ts";
import { processFaults } from "./process-faults.ts";
import { storageFaults } from "./storage-faults.ts";

export const allFaults: readonly Fault[] = [...processFaults, ...networkFaults, ...storageFaults];
