/** The path of a folder as the page's heading, with a link to each folder above it. */

import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import { text } from "../text/text.ts";
import { Icon } from "./icon.tsx";

interface BreadcrumbsProps {
  /** The label of the top folder. */
  readonly root: string;
  /** The top folder. Default: the folder that holds everything. */
  readonly top?: string;
  readonly folder: string;
  readonly link: (folder: string) => string;
  /** Marks the links as folders that entries can be dragged to. */
  readonly acceptsDrops?: boolean;
}

export function Breadcrumbs({ root, top = "", folder, link, acceptsDrops = false }: BreadcrumbsProps) {
  const parts = folder.slice(top.length).split("/").slice(0, -1);
  const crumbs = [
    { name: top, label: root },
    ...parts.map((part, index) => ({
      name: `${top}${parts.slice(0, index + 1).join("/")}/`,
      label: escapeUnprintable(part),
    })),
  ];
  return (
    <nav class="crumbs" aria-label={text.value.files.path}>
      <h1>
        {crumbs.map(({ name, label }) => (
          <span key={name} class="crumb">
            <a
              href={link(name)}
              data-folder={acceptsDrops ? name : undefined}
              aria-current={name === folder ? "location" : undefined}
            >
              {name !== folder && <Icon name="left" />}
              <bdi>{label}</bdi>
            </a>
            {name !== folder && <span class="dim"> / </span>}
          </span>
        ))}
      </h1>
    </nav>
  );
}
