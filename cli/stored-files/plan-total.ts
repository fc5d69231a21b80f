/**
 * Adds up the previews of replica count changes for many files. The total says what would be copied and freed, and what
 * stands in the way: a node to wait for, a file without a source, or too little space.
 */

import { sizeText } from "../../client/display/sizes.ts";
import type { EditPlanJson } from "../../client/index.ts";
import type { Texts } from "../texts/texts.ts";

type PlannedNodes = EditPlanJson["copyTo"];

/** The bytes that one node would gain, or lose if negative, and its approximate free space before that. */
interface NodeChange {
  readonly bytes: number;
  readonly freeBytes: number | undefined;
}

export class PlanTotal {
  readonly #copyTo = new Map<string, NodeChange>();
  readonly #freeOn = new Map<string, NodeChange>();
  readonly #waitsFor = new Set<string>();
  #bytesToCopy = 0;
  #bytesToFree = 0;
  #filesWithoutSource = 0;

  add({ copyTo, freeOn, bytesToCopy, bytesToFree, waitsFor = [], lacksSource }: EditPlanJson): this {
    addTo(this.#copyTo, copyTo, bytesToCopy);
    addTo(this.#freeOn, freeOn, -bytesToFree);
    for (const node of waitsFor) this.#waitsFor.add(node);
    this.#bytesToCopy += bytesToCopy;
    this.#bytesToFree += bytesToFree;
    if (lacksSource === true) this.#filesWithoutSource += 1;
    return this;
  }

  /** The total in the form of one file's preview. */
  get json(): Omit<EditPlanJson, "replicas"> {
    return {
      bytesToCopy: this.#bytesToCopy,
      bytesToFree: this.#bytesToFree,
      copyTo: plannedNodes(this.#copyTo),
      freeOn: plannedNodes(this.#freeOn),
      ...(this.#waitsFor.size > 0 && { waitsFor: [...this.#waitsFor] }),
      ...(this.#filesWithoutSource > 0 && { lacksSource: true }),
    };
  }

  describe(texts: Texts): string[] {
    const size = (bytes: number) => sizeText(bytes, texts.locale);
    const ids = (nodes: Iterable<string>) => [...nodes].join(", ");
    const lines: string[] = [];
    if (this.#copyTo.size > 0) lines.push(texts.wouldCopy(size(this.#bytesToCopy), ids(this.#copyTo.keys())));
    if (this.#freeOn.size > 0) lines.push(texts.wouldFree(size(this.#bytesToFree), ids(this.#freeOn.keys())));
    if (this.#waitsFor.size > 0) lines.push(texts.wouldWaitFor(ids(this.#waitsFor)));
    if (this.#filesWithoutSource > 0) lines.push(texts.wouldLackSource(this.#filesWithoutSource));
    // The server plans each file alone, so only the total shows that a folder does not fit.
    for (const [node, { bytes, freeBytes = bytes }] of this.#copyTo)
      if (bytes > freeBytes) lines.push(texts.wouldNotFit(node, size(bytes), size(freeBytes)));
    return lines.length === 0 ? [texts.wouldChangeNothing] : lines;
  }
}

function addTo(changes: Map<string, NodeChange>, nodes: PlannedNodes, totalBytes: number): void {
  const bytes = totalBytes / nodes.length;
  for (const { node, roomAfter } of nodes) {
    const before = changes.get(node);
    // `roomAfter + bytes` estimates the node's free space before this file's change. The server rounds `roomAfter`
    // down, so keep the highest estimate.
    const freeBytes = roomAfter === null ? before?.freeBytes : Math.max(before?.freeBytes ?? 0, roomAfter + bytes);
    changes.set(node, { bytes: (before?.bytes ?? 0) + bytes, freeBytes });
  }
}

function plannedNodes(changes: ReadonlyMap<string, NodeChange>): PlannedNodes {
  return Array.from(changes, ([node, { bytes, freeBytes }]) => ({
    node,
    roomAfter: freeBytes === undefined ? null : Math.max(0, freeBytes - bytes),
  }));
}
