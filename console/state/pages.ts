/** The pages in the header, in their order there, with the key that leads to each. */

import { computed } from "@preact/signals";
import { accessLink, clusterLink, filesLink, rulesLink, trashLink } from "./route.ts";
import { owner } from "./session.ts";

interface Page {
  readonly view: "files" | "trash" | "rules" | "access" | "cluster";
  readonly link: string;
  readonly key: string;
}

const all: readonly Page[] = [
  { view: "files", link: filesLink(""), key: "2" },
  { view: "trash", link: trashLink(""), key: "3" },
  { view: "rules", link: rulesLink, key: "4" },
  { view: "access", link: accessLink, key: "5" },
  { view: "cluster", link: clusterLink, key: "1" },
];

/** An operator keeps Files, where it can sign in as a client or create one. */
export const pages = computed(() =>
  owner.value === undefined ? all.filter(({ view }) => view !== "trash" && view !== "rules") : all,
);

/** A client starts in its files, and an operator, who has none, on the cluster. */
export const landingLink = computed(() => (owner.value === undefined ? clusterLink : filesLink("")));
