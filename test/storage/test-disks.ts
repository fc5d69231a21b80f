/** Runs tests on both the real and the simulated disk, and provides file helpers that work on either. */

import { describe } from "node:test";
import type { StorageDisk } from "../../node/storage/disk/storage-disk.ts";
import { systemDisk } from "../../node/storage/system/system-disk.ts";
import { seeded } from "../raft/support/fixtures.ts";
import { AutoAdvancingClock } from "../simulator/disk/auto-advancing-clock.ts";
import { SimulatedDisk } from "../simulator/disk/simulated-disk.ts";
import { temporaryDirectory } from "./support.ts";

/** The path of a data directory that does not exist yet, and the disk that it is on. */
export interface DiskLocation {
  readonly path: string;
  readonly disk: StorageDisk;
}

/** Defines the same tests for the real and the simulated disk, since simulation is valid only if both behave alike. */
export function onEachDisk(define: (newLocation: () => Promise<DiskLocation>) => void): void {
  describe("on the real disk", () => define(async () => ({ path: await temporaryDirectory(), disk: systemDisk })));
  describe("on the simulated disk", () => define(async () => simulatedLocation()));
}

let seed = 0;

/** A location on a fresh simulated disk. */
export function simulatedLocation(): DiskLocation {
  seed += 1;
  const simulated = new SimulatedDisk({ clock: new AutoAdvancingClock(), random: seeded(seed), walBytes: 20_000 });
  return { path: "/data", disk: simulated.boot() };
}

/** Reads the first `sizeBytes` bytes of a file. */
export async function bytesOf(disk: StorageDisk, path: string, sizeBytes: number): Promise<Buffer> {
  const fd = await disk.open(path, "read");
  const bytes = Buffer.alloc(sizeBytes);
  await disk.read(fd, bytes, 0);
  disk.close(fd);
  return bytes;
}

/** Creates or replaces a file. */
export async function putFile(disk: StorageDisk, path: string, bytes: Uint8Array): Promise<void> {
  await disk.unlink(path);
  const fd = await disk.create(path);
  await disk.write(fd, [bytes], 0);
  disk.close(fd);
}

/** Flips one bit of a file. */
export async function flipByte(disk: StorageDisk, path: string, offset: number): Promise<void> {
  const fd = await disk.open(path, "update");
  const byte = Buffer.alloc(1);
  await disk.read(fd, byte, offset);
  byte.writeUInt8(byte.readUInt8() ^ 0x10);
  await disk.write(fd, [byte], offset);
  disk.close(fd);
}
