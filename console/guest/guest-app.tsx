/** The root component for the guest of a link. It shows one folder or a drop zone, and nothing else of the console. */

import type { ComponentChildren } from "preact";
import { useEffect } from "preact/hooks";
import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import { ErrorMessage } from "../components/error-message.tsx";
import { Icon } from "../components/icon.tsx";
import { Preferences } from "../layout/preference-menus.tsx";
import { baseNameOf } from "../state/files/names.ts";
import { linkError, linkFolder, ownLink } from "../state/guest/link.ts";
import { owner } from "../state/session.ts";
import { deposits } from "../state/transfers/deposits.ts";
import { text } from "../text/text.ts";
import { RequestedFiles } from "./requested-files.tsx";
import { SharedFolder } from "./shared-folder.tsx";

export function GuestApp() {
  const link = ownLink.value;
  const isOver = owner.value === undefined;
  const name = isOver ? "" : escapeUnprintable(baseNameOf(linkFolder.value));
  useEffect(() => {
    document.title = name === "" ? "deposito" : `${name} · deposito`;
  }, [name]);
  let page: ComponentChildren;
  if (isOver) page = <LinkOver />;
  else if (link === undefined) page = <Opening />;
  else if (link.kind === "view") page = <SharedFolder link={link} title={name} />;
  else page = <RequestedFiles link={link} />;
  return (
    <div class="guest">
      <main id="content" tabIndex={-1}>
        {page}
      </main>
      <footer>
        <Preferences />
      </footer>
    </div>
  );
}

function Opening() {
  if (linkError.value === undefined) return <p class="loading">{text.value.loading}</p>;
  return (
    <div class="link-over">
      <h1>{text.value.guest.notOpened}</h1>
      <ErrorMessage error={linkError.value} />
    </div>
  );
}

/** The server does not tell an ended link from one that never existed. A page that was open knows more. */
function LinkOver() {
  const { guest: strings } = text.value;
  const expiresAt = ownLink.value?.expiresAt;
  let reason: keyof typeof strings.over = "unknown";
  if (expiresAt !== undefined) reason = Date.parse(expiresAt) <= Date.now() ? "expired" : "ended";
  const all = deposits.value.length;
  const stored = deposits.value.filter(({ stage }) => stage.type === "done").length;
  return (
    <div class="link-over" role="alert">
      <Icon name="link" />
      <h1>{strings.over[reason]}</h1>
      {stored < all && <p>{strings.unsent(all - stored, all)}</p>}
      {stored > 0 && stored === all && <p>{text.value.deposits.allDone(all)}.</p>}
      <p class="dim">{reason === "unknown" ? strings.checkLink : strings.askAgain}</p>
    </div>
  );
}
