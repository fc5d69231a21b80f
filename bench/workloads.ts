import { randomBytes } from "node:crypto";
import { type Load, run } from "./load/run.ts";
import type { Request, System } from "./systems/system.ts";

/** Clients that do one thing, beside others that do another: the first are what is measured. */
export type Workload = readonly { readonly operation: Operation; readonly clients: number }[];

export const workloads: readonly Workload[] = [
  [{ operation: "deposit 1 KiB", clients: 1 }],
  [{ operation: "deposit 1 KiB", clients: 64 }],
  [{ operation: "deposit 16 MiB", clients: 4 }],
  [{ operation: "deposit 256 MiB", clients: 1 }],
  [{ operation: "retrieve 1 KiB", clients: 64 }],
  [{ operation: "retrieve 16 MiB", clients: 4 }],
  [{ operation: "list 1,000 files", clients: 8 }],
  [{ operation: "change replica counts", clients: 16 }],
  [
    { operation: "retrieve 1 KiB", clients: 64 },
    { operation: "change replica counts", clients: 16 },
  ],
];

type Operation =
  | `${"deposit" | "retrieve"} ${"1 KiB" | "16 MiB"}`
  | "deposit 256 MiB"
  | "list 1,000 files"
  | "change replica counts";

/** Makes the next request of each operation; undefined where the system has no such thing. */
export type Operations = Readonly<Record<Operation, (() => Request) | undefined>>;

export type Clients = Pick<Load, "clients" | "request">;

/** Without those whose operation the system does not have. */
export function clientsOf(workload: Workload, operations: Operations): readonly Clients[] {
  return workload.flatMap(({ operation, clients }) => {
    const request = operations[operation];
    return request === undefined ? [] : [{ clients, request }];
  });
}

export function titleOf(workload: Workload): string {
  return workload.map(({ operation }) => operation).join(", while others ");
}

const smallBytes = 1024;
const largeBytes = 16 * 1024 * 1024;
const hugeBytes = 256 * 1024 * 1024;
const smallFiles = 2000;
const largeFiles = 8;
/** A prime, so that files come in an order that no cache foresees. */
const stride = 7919;

/** Deposits the files that are retrieved, listed and changed. */
export async function operationsOf(system: System): Promise<Operations> {
  const store = async (folder: string, bytes: number, files: number) => {
    let number = 0;
    const request = () => system.deposit(nameOf(folder, number), contentOf(bytes, number++));
    await run({ urls: system.urls, clients: 4, seconds: Infinity, mostRequests: files, request });
  };
  const takesLarge = largeBytes <= system.mostBytes;
  await store("small", smallBytes, smallFiles);
  if (takesLarge) await store("large", largeBytes, largeFiles);

  const counted = (request: (number: number) => Request) => {
    let number = 0;
    return () => request(number++);
  };
  const { changeCount } = system;
  return {
    "deposit 1 KiB": counted((at) => system.deposit(nameOf("new", at), contentOf(smallBytes, at))),
    // They take each other's place, so that the disk has room for all rounds.
    "deposit 16 MiB": takesLarge
      ? counted((at) => system.deposit(nameOf("replaced", at % largeFiles), contentOf(largeBytes, at)))
      : undefined,
    "deposit 256 MiB":
      hugeBytes <= system.mostBytes
        ? counted((at) => system.deposit("replaced/huge", contentOf(hugeBytes, at)))
        : undefined,
    "retrieve 1 KiB": counted((at) => system.retrieve(nameOf("small", (at * stride) % smallFiles))),
    "retrieve 16 MiB": takesLarge ? counted((at) => system.retrieve(nameOf("large", at % largeFiles))) : undefined,
    // Any file of the first half has a full page behind it.
    "list 1,000 files": counted((at) => system.list("small", numberText((at * stride) % (smallFiles / 2)))),
    // All files get two replicas, then three again, and so on.
    "change replica counts":
      changeCount &&
      counted((at) => changeCount(nameOf("small", at % smallFiles), 2 + (Math.floor(at / smallFiles) % 2))),
  };
}

function nameOf(folder: string, number: number): string {
  return `${folder}/${numberText(number)}`;
}

function numberText(number: number): string {
  return String(number).padStart(8, "0");
}

const bases = new Map<number, Buffer>();

/** Other bytes for each number, so that none is stored already. */
function contentOf(sizeBytes: number, number: number): Buffer {
  const base = bases.get(sizeBytes) ?? randomBytes(sizeBytes);
  bases.set(sizeBytes, base);
  const content = Buffer.from(base);
  content.writeUInt32LE(number);
  return content;
}
