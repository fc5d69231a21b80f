import { DepositoError } from "../../base/errors.ts";
import type { FileName } from "../../catalog/names.ts";
import type { Preconditions } from "../../catalog/types.ts";
import type { Asked, Body, DepositAnswer, Depot } from "../types.ts";
import type { AskedOfMany, ChangeAnswer, FileChange, ManyVerbs, Result, SmallDeposit } from "./types.ts";

export type SingleVerbs = Pick<Depot, "deposit" | "edit" | "remove">;

/** The verbs for many files by those for one: each change is an entry of the log, and together they share its rounds. */
export function oneByOne(depot: SingleVerbs): ManyVerbs {
  return {
    depositMany: (asked, files) => eachOf(files, (file) => depositOne(depot, askedOf(asked, "deposit", file), file)),
    changeMany: (asked, changes) =>
      eachOf(changes, (change) => changeOne(depot, askedOf(asked, change.type, change), change)),
  };
}

/** All at the same time. Only expected failures are results. */
export async function eachOf<Item, Answer>(
  items: readonly Item[],
  act: (item: Item) => Promise<Answer>,
): Promise<readonly Result<Answer>[]> {
  return await Promise.all(
    items.map(async (item) => {
      try {
        return { answer: await act(item) };
      } catch (error) {
        if (!(error instanceof DepositoError) || error.code === "upload-aborted") throw error;
        return { refusal: error };
      }
    }),
  );
}

export async function depositOne(
  depot: Pick<Depot, "deposit">,
  asked: Asked,
  { bytes, declaredSha256, ...file }: SmallDeposit,
): Promise<DepositAnswer> {
  return await depot.deposit({
    ...asked,
    ...file,
    declaredBytes: bytes.length,
    declaredSha256,
    body: onePiece(bytes),
    bodyAwaited: false,
    wantBody: () => undefined,
  });
}

function onePiece(bytes: Uint8Array): Body {
  return {
    takeArrived: () => bytes,
    async *[Symbol.asyncIterator]() {
      yield bytes;
    },
  };
}

export async function changeOne(depot: SingleVerbs, asked: Asked, change: FileChange): Promise<ChangeAnswer> {
  switch (change.type) {
    case "deposit":
      return await depositWithoutBytes(depot, asked, change);
    case "edit":
      return { type: "edited", record: await depot.edit({ ...asked, ...change }) };
    case "remove": {
      const terms = { ...asked, ...change.preconditions, needsNoFile: change.needsNoFile };
      return { type: "removed", ...(await depot.remove(change.name, terms)) };
    }
  }
}

/** The body is wanted after all. */
class BytesNeeded extends Error {}

async function depositWithoutBytes(
  depot: SingleVerbs,
  asked: Asked,
  { name, terms, preconditions, sha256, sizeBytes }: Extract<FileChange, { type: "deposit" }>,
): Promise<ChangeAnswer> {
  const body = { [Symbol.asyncIterator]: () => ({ next: () => Promise.reject(new BytesNeeded()) }) };
  const facts = { name, terms, preconditions, declaredBytes: sizeBytes, declaredSha256: sha256 };
  try {
    const request = { ...asked, ...facts, body, bodyAwaited: true, wantBody: () => undefined };
    return { type: "deposited", ...(await depot.deposit(request)) };
  } catch (error) {
    if (error instanceof BytesNeeded) return { type: "bytes-needed" };
    throw error;
  }
}

interface FileAsked {
  readonly name: FileName;
  readonly preconditions: Preconditions;
  readonly newName?: FileName | undefined;
}

/** What is asked of one of many. Each has commands of its own, which a repeated request finds again. */
export function askedOf(
  { commands: many, ...asked }: AskedOfMany,
  verb: "deposit" | "edit" | "remove",
  { name, preconditions, newName }: FileAsked,
): Asked {
  const said = JSON.stringify([preconditions, newName]);
  return { ...asked, commands: many?.ofFile({ name, verb, said }) };
}
