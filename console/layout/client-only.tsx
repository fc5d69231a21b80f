/** The frame of the pages that show a client's files. An operator who is no client gets a sign-in form instead. */

import type { ComponentChildren } from "preact";
import { useEffect, useState } from "preact/hooks";
import type { RegisteredClient } from "../../client/index.ts";
import { client } from "../state/session.ts";
import { text } from "../text/text.ts";
import { ClientForm, NewClient, RegisterForm } from "./sign-in.tsx";

export function ClientOnly({ title, children }: { readonly title: string; readonly children: ComponentChildren }) {
  useEffect(() => {
    document.title = `${title} · deposito`;
  }, [title]);
  return client.value === undefined ? <NeedClient /> : <>{children}</>;
}

/** An operator can register a client here even if registration is closed. */
function NeedClient() {
  const [registered, setRegistered] = useState<RegisteredClient>();
  const { files: strings } = text.value;
  return (
    <section class="need-client">
      <h1>{strings.needClient}</h1>
      {registered === undefined ? (
        <>
          <p>{strings.needClientDetail}</p>
          <ClientForm />
          <RegisterForm onRegistered={setRegistered} />
        </>
      ) : (
        <NewClient client={registered} />
      )}
    </section>
  );
}
