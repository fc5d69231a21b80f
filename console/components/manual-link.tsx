/** Links to the pages that the node serves beside the console. */

import type { ComponentChildren } from "preact";
import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import { baseUrl } from "../state/base-url.ts";
import { manualAddress, messageParts } from "../state/manual-links.ts";

interface Label {
  readonly children: ComponentChildren;
}

/** Opens in a new tab, so that this page keeps its state. */
export function HelpLink({ path, children }: Label & { readonly path: string }) {
  return (
    <a href={`${baseUrl}/${path}`} target="_blank" rel="noreferrer">
      {children}
    </a>
  );
}

export function ManualLink({ reference, children }: Label & { readonly reference: string }) {
  return <HelpLink path={`console/${manualAddress(reference)}`}>{children}</HelpLink>;
}

/** A message in which each page of the manual that it names is a link. */
export function LinkedMessage({ message }: { readonly message: string }) {
  return (
    <>
      {messageParts(escapeUnprintable(message)).map(({ text, reference }) =>
        reference === undefined ? (
          text
        ) : (
          <ManualLink key={reference} reference={reference}>
            {text}
          </ManualLink>
        ),
      )}
    </>
  );
}
