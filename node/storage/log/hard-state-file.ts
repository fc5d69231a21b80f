import { DepositoError } from "../../base/errors.ts";
import { invariant } from "../../base/invariant.ts";
import { syncAncestors, syncDirectory } from "../disk/directories.ts";
import type { FailStop } from "../disk/fail-stop.ts";
import type { Layout } from "../disk/layout.ts";
import { type StorageDisk, systemErrorCode } from "../disk/storage-disk.ts";
import { decodeSlot, encodeSlot, type StoredHardState, slotBytes } from "./hard-state-slot.ts";

/**
 * The hard-state file: two slots in different pages, written in turn, each write synced before the next.
 *
 *      0  slot of even sequence numbers, 512 bytes        a write that did not finish
 *   4096  slot of odd sequence numbers, 512 bytes         leaves the other slot whole
 *   8192  end; never grows or shrinks, so that a sync is one disk write
 *
 * Term, vote, identity and generations are written to both slots before they are relied on: the loss of one slot can
 * then never bring back a vote or a removed generation, only an older promise.
 */
const fileBytes = 8192;
const pageBytes = 4096;

/** What reading the file found. */
export interface LoadedHardState {
  readonly file: HardStateFile;
  /** One slot is not whole, or the disk has put the other one in its place: what it said is unknown. */
  readonly slotDamaged: boolean;
}

/**
 * How often the file was written before a vote or an acknowledgement: by now, and when it was opened. What else is written does not
 * count, nor what refused starts wrote: however often an older copy is started, it never seems to be as new as what the group knows.
 */
export interface HardStateWrites {
  readonly now: number;
  readonly found: number;
}

interface HardStateOptions {
  readonly disk: StorageDisk;
  readonly failStop: FailStop;
  /** A file of the first release stays one, which that release can open again: it has no field for what does not count. */
  readonly keepsFormat?: boolean;
}

/** Creates the file with `state` in both slots; it appears under its name whole and synced, or not at all. */
export async function createHardState(
  layout: Layout,
  state: StoredHardState,
  options: HardStateOptions,
): Promise<HardStateFile> {
  const { disk, failStop } = options;
  return failStop.guard("creating the hard-state file", async () => {
    await disk.unlink(layout.newHardState);
    const fd = await disk.create(layout.newHardState);
    try {
      const bytes = Buffer.alloc(fileBytes);
      encodeSlot(0, state).copy(bytes, 0);
      encodeSlot(1, state).copy(bytes, pageBytes);
      await disk.write(fd, [bytes], 0);
      await disk.syncFile(fd);
    } finally {
      disk.close(fd);
    }
    await disk.rename(layout.newHardState, layout.hardState);
    await syncHardStateName(layout, options);
    return new HardStateFile(
      await disk.open(layout.hardState, "synced"),
      { sequence: 1, state, writesAtOpen: 1 },
      options,
    );
  });
}

/**
 * Makes durable that the file is found under its name. A process that was killed before this leaves a name that the next one
 * sees, and a power cut takes away. After a sync that failed that cannot be told any more, since the next one succeeds: such a
 * disk may still lose the file, and without it the directory is refused.
 */
async function syncHardStateName({ root }: Layout, { disk, failStop }: HardStateOptions): Promise<void> {
  await failStop.guard(`syncing ${root}`, async () => {
    await syncDirectory(disk, root);
    await syncAncestors(disk, root);
  });
}

/**
 * Reads the file, whose name is durable then; undefined when there is none.
 * @throws {DepositoError} `data-directory-foreign` when neither slot is whole; `storage-failed`.
 */
export async function loadHardState(layout: Layout, options: HardStateOptions): Promise<LoadedHardState | undefined> {
  const { disk, failStop } = options;
  const slots = await readSlots(layout, options);
  if (slots === undefined) return undefined;
  const [newest] = slots.filter((slot) => slot !== undefined).sort((one, other) => other.sequence - one.sequence);
  if (newest === undefined) {
    throw new DepositoError(
      "data-directory-foreign",
      `${layout.hardState} is damaged: what this node voted for and promised is lost. Remove the node from the ` +
        "cluster, move its data directory away, and add it again.",
    );
  }
  const { page, state } = newest;
  // The next write must not be made over the newest slot, wherever the disk has put that.
  const sequence = newest.sequence + (isOnExpectedPage(newest) ? 0 : 1);
  invariant((sequence + 1) % 2 !== page, () => `slot ${sequence + 1} would replace the newest one`);
  const fd = await failStop.guard(`opening ${layout.hardState}`, () => disk.open(layout.hardState, "synced"));
  const slotDamaged = !slots.every((slot) => slot !== undefined && isOnExpectedPage(slot));
  // The damaged one may have been the newest.
  const writesAtOpen = newest.sequence + (slotDamaged ? 1 : 0);
  return { file: new HardStateFile(fd, { sequence, state, writesAtOpen }, options), slotDamaged };
}

/** Both slots, by their places; undefined when there is no file. */
async function readSlots(
  layout: Layout,
  options: HardStateOptions,
): Promise<readonly (FoundSlot | undefined)[] | undefined> {
  const { disk, failStop } = options;
  const fd = await failStop.guard(`opening ${layout.hardState}`, () => openExisting(disk, layout.hardState));
  if (fd === undefined) return undefined;
  try {
    await syncHardStateName(layout, options);
    return await failStop.guard(`reading ${layout.hardState}`, async () => [
      await readSlot(disk, fd, 0),
      await readSlot(disk, fd, 1),
    ]);
  } finally {
    disk.close(fd);
  }
}

async function openExisting(disk: StorageDisk, path: string): Promise<number | undefined> {
  try {
    return await disk.open(path, "read");
  } catch (error) {
    if (systemErrorCode(error) === "ENOENT") return undefined;
    throw error;
  }
}

interface FoundSlot {
  /** Number of the page that it lies in. */
  readonly page: number;
  readonly sequence: number;
  readonly state: StoredHardState;
}

async function readSlot(disk: StorageDisk, fd: number, page: number): Promise<FoundSlot | undefined> {
  const bytes = Buffer.alloc(slotBytes);
  const filled = await disk.read(fd, bytes, page * pageBytes);
  const slot = decodeSlot(bytes.subarray(0, filled));
  return slot && { page, ...slot };
}

/** A whole slot in the place of the other was misdirected by the disk: it counts, but what lay there is lost. */
function isOnExpectedPage({ page, sequence }: FoundSlot): boolean {
  return sequence % 2 === page;
}

/** The open file. Updates may be asked for by several owners at once; they take effect one after the other. */
export class HardStateFile {
  readonly #fd: number;
  readonly #disk: StorageDisk;
  readonly #failStop: FailStop;
  readonly #keepsFirstFormat: boolean;
  readonly #writesAtOpen: number;
  /** Starts before this one that do not count. */
  readonly uncountedStarts: number;
  #sequence: number;
  #state: StoredHardState;
  #counts: WriteCounts;
  #isRefused = false;
  #queue: Promise<unknown> = Promise.resolve();

  constructor(
    fd: number,
    at: { readonly sequence: number; readonly state: StoredHardState; readonly writesAtOpen: number },
    options: HardStateOptions,
  ) {
    this.#fd = fd;
    this.#disk = options.disk;
    this.#failStop = options.failStop;
    this.#keepsFirstFormat = options.keepsFormat === true && at.state.refused === undefined;
    const [writes, starts] = at.state.refused ?? [0, 0];
    this.#writesAtOpen = at.writesAtOpen - writes;
    this.uncountedStarts = starts;
    this.#sequence = at.sequence;
    this.#state = at.state;
    this.#counts = { ackWrites: this.#writesAtOpen, start: false };
  }

  /** What is on disk, as of the last update that finished. */
  get state(): StoredHardState {
    return this.#state;
  }

  get writes(): HardStateWrites {
    return { now: this.#counts.ackWrites, found: this.#writesAtOpen };
  }

  /**
   * Makes the changed fields durable, all at once. A change of the promise and the commit index alone is one write, any other two.
   * @throws {DepositoError} `storage-failed`
   */
  update(change: Partial<StoredHardState>): Promise<void> {
    return this.#serialize(() => this.#apply(change, this.#counts));
  }

  /** Likewise, before a vote or an acknowledgement that depends on it: this write counts. @throws {DepositoError} `storage-failed` */
  updateBeforeAck(change: Partial<StoredHardState>): Promise<void> {
    return this.#serialize(() => this.#apply(change, { ...this.#counts, ackWrites: this.#counts.ackWrites + 1 }));
  }

  /** The group is about to hear of this start: it counts. @throws {DepositoError} `storage-failed` */
  countStart(): Promise<void> {
    return this.#serialize(() => this.#apply({}, { ...this.#counts, start: true }));
  }

  /** Peers have refused this start: the next one finds everything as this one did. @throws {DepositoError} `storage-failed` */
  markStartRefused(): Promise<void> {
    this.#isRefused = true;
    return this.#serialize(() => this.#apply({}, this.#counts));
  }

  #serialize(work: () => Promise<void>): Promise<void> {
    const done = this.#queue.then(work);
    // The next update runs whatever became of this one; the failure is this caller's, and the fail-stop's memory.
    this.#queue = done.catch(() => undefined);
    return done;
  }

  async close(): Promise<void> {
    await this.#queue;
    this.#disk.close(this.#fd);
  }

  async #apply(change: Partial<StoredHardState>, wanted: WriteCounts): Promise<void> {
    const next = { ...this.#state, ...change };
    invariant(
      next.term > this.#state.term ||
        (next.term === this.#state.term &&
          (this.#state.votedFor === undefined || this.#state.votedFor === next.votedFor)),
      () => `from vote ${this.#state.votedFor} in ${this.#state.term} to ${next.votedFor} in ${next.term}`,
    );
    const counts = this.#isRefused ? { ackWrites: this.#writesAtOpen, start: false } : wanted;
    const fields = Object.keys(change);
    const isOneWrite = fields.length > 0 && fields.every((field) => field === "promised" || field === "commitIndex");
    await this.#write(next, counts);
    if (!isOneWrite) await this.#write(next, counts);
    this.#state = next;
    this.#counts = counts;
  }

  async #write(state: StoredHardState, { ackWrites, start }: WriteCounts): Promise<void> {
    const sequence = this.#sequence + 1;
    const refused: StoredHardState["refused"] = [sequence - ackWrites, this.uncountedStarts + (start ? 0 : 1)];
    const slot = encodeSlot(sequence, this.#keepsFirstFormat ? state : { ...state, refused });
    await this.#failStop.guard("writing the hard-state file", async () => {
      await this.#disk.writeSynced(this.#fd, [slot], (sequence % 2) * pageBytes);
    });
    this.#sequence = sequence;
  }
}

/** Writes that count, and whether this start does. */
interface WriteCounts {
  readonly ackWrites: number;
  readonly start: boolean;
}
