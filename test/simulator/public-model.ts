import type { Model, State } from "../linearizability/model.ts";

/** What clients do with the public names that they share, and everyone with these. Each client has one folder with one file. */
export type PublicOperation =
  /** `all`: everyone may read the file, whatever its own mark says. */
  | { readonly type: "publish"; readonly client: string; readonly name: string; readonly opens: "all" | "marked" }
  | { readonly type: "withdraw"; readonly client: string }
  | { readonly type: "mark"; readonly client: string; readonly isPublic: boolean }
  | { readonly type: "look"; readonly name: string };

/** `nothing`: no folder has this name; else whose it is, and whether the file is shown. */
export type PublicResult = "done" | "taken" | "nothing" | `${"shown" | "hidden"} by ${string}`;

interface Folder {
  readonly client: string;
  readonly name?: string;
  readonly opens?: "all" | "marked";
  readonly isPublic?: boolean;
}

export const publicModel: Model<PublicOperation, PublicResult> = {
  perform,
  sameResult: (one, other) => one === other,
  isLook: ({ type }) => type === "look",
  provesNoChange: (result) => result !== "done",
};

function perform(state: State, operation: PublicOperation): { readonly state: State; readonly result: PublicResult } {
  const folders = state === undefined ? [] : (JSON.parse(state) as readonly Folder[]);
  if (operation.type === "look") {
    const found = folders.find(({ name }) => name === operation.name);
    if (found === undefined) return { state, result: "nothing" };
    const isShown = found.opens === "all" || found.isPublic === true;
    return { state, result: `${isShown ? "shown" : "hidden"} by ${found.client}` };
  }
  const { client } = operation;
  const own = folders.find((each) => each.client === client) ?? { client };
  const others = folders.filter((each) => each.client !== client);
  if (operation.type === "publish" && others.some(({ name }) => name === operation.name))
    return { state, result: "taken" };
  const all = [...others, after(own, operation)].toSorted((one, other) => (one.client < other.client ? -1 : 1));
  return { state: JSON.stringify(all), result: "done" };
}

function after(
  { client, name, opens, isPublic = false }: Folder,
  operation: Exclude<PublicOperation, { readonly type: "look" }>,
): Folder {
  switch (operation.type) {
    case "publish":
      return { client, name: operation.name, opens: operation.opens, isPublic };
    case "withdraw":
      return { client, isPublic };
    case "mark":
      return { client, ...(name && { name }), ...(opens && { opens }), isPublic: operation.isPublic };
  }
}
