/** The pages in the header, in their order there, with the key that leads to each. */

import { computed } from "@preact/signals";
import { hasNoRights, mayAnywhere, mayReadVersions } from "./access/own-key.ts";
import { activityClient } from "./activity.ts";
import { accessLink, activityLink, bucketsLink, clusterLink, filesLink, trashLink } from "./route.ts";
import { account, owner } from "./session.ts";

interface Page {
  readonly view: "files" | "trash" | "buckets" | "access" | "activity" | "cluster";
  readonly link: string;
  readonly key: string;
}

const all: readonly Page[] = [
  { view: "files", link: filesLink(""), key: "2" },
  { view: "trash", link: trashLink(""), key: "3" },
  { view: "buckets", link: bucketsLink, key: "4" },
  { view: "access", link: accessLink, key: "5" },
  { view: "activity", link: activityLink, key: "6" },
  { view: "cluster", link: clusterLink, key: "1" },
];

export const pages = computed(() => all.filter(({ view }) => isOffered(view)));

/** Files is always there: an operator can sign in as a client there, and a user without rights is told so. */
function isOffered(view: Page["view"]): boolean {
  if (view === "activity" || view === "cluster") return activityClient.value !== undefined;
  if (view !== "trash" && view !== "buckets") return true;
  if (owner.value === undefined || hasNoRights.value) return false;
  if (view === "trash") return mayReadVersions("");
  return account.value?.user === undefined || mayAnywhere("configure");
}

/** A client starts in its files, and an operator, who has none, on the cluster. */
export const landingLink = computed(() => (owner.value === undefined ? clusterLink : filesLink("")));
