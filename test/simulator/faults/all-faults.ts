/** Maps each fault name to its implementation. */

import { setClock } from "./clocks.ts";
import { failReads, rotCopy, unmountFolder } from "./copies.ts";
import {
  emptyDirectory,
  failSync,
  failWrite,
  fillDisk,
  flipBlob,
  flipCatalog,
  flipHardState,
  flipLog,
  flipNewestAndLosePower,
  misdirectWrite,
  shrinkDisk,
  slowDisk,
} from "./disks.ts";
import type { Fault } from "./fault.ts";
import type { FaultName } from "./fault-names.ts";
import { addNode, drainNode, removeNode, transferLeadership } from "./members.ts";
import {
  cutInboundAfterTransfer,
  cutOnePair,
  cutOneWay,
  isolateLeader,
  isolateOne,
  partitionIntoHalves,
  partitionWithBridge,
  slowNetwork,
} from "./partitions.ts";
import {
  killAll,
  killBeyondGrace,
  killLeader,
  killOne,
  killSeveral,
  losePowerOnAll,
  losePowerOnOne,
  pauseForLong,
  pauseLeader,
  pauseOne,
  stopGracefully,
} from "./processes.ts";
import { strandLeader } from "./strand-leader.ts";

export const faultsByName: Readonly<Record<FaultName, Fault>> = {
  "kill one node": killOne,
  "kill several nodes": killSeveral,
  "kill all nodes": killAll,
  "kill the leader": killLeader,
  "stop a node in order": stopGracefully,
  "pause a node": pauseOne,
  "pause the leader": pauseLeader,
  "pause a node for long": pauseForLong,
  "cut off one node": isolateOne,
  "cut off the leader": isolateLeader,
  "cut into halves": partitionIntoHalves,
  "cut one way": cutOneWay,
  "cut one pair": cutOnePair,
  "cut but for a bridge": partitionWithBridge,
  "slow network of a node": slowNetwork,
  "lose power on one node": losePowerOnOne,
  "lose power on all nodes": losePowerOnAll,
  "fail a sync": failSync,
  "fill a disk": fillDisk,
  "flip a bit of a blob": flipBlob,
  "flip a bit of a log": flipLog,
  "flip a bit of a catalog": flipCatalog,
  "flip a bit of the hard state": flipHardState,
  "misdirect a write": misdirectWrite,
  "slow disk": slowDisk,
  "empty a data directory": emptyDirectory,
  "hand leadership over": transferLeadership,
  "add a node": addNode,
  "remove a node": removeNode,
  "keep a node away": killBeyondGrace,
  "drain a node": drainNode,
  "deafen who hands over": cutInboundAfterTransfer,
  "strand the leader": strandLeader,
  "fail a write": failWrite,
  "crowd a disk": shrinkDisk,
  "flip a bit and lose power": flipNewestAndLosePower,
  "rot a copy": rotCopy,
  "refuse to read": failReads,
  "take a folder away": unmountFolder,
  "set a clock": setClock,
};
