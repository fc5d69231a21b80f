/** The one dialog in which the user accepts what the server lists as a request's consequences. */

import { consentLabels, consequenceText } from "../../client/display/consequences/texts.ts";
import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import { consentQuestions } from "../state/consent.ts";
import { consequencePages } from "../state/manual-links.ts";
import { language } from "../state/preferences.ts";
import { text } from "../text/text.ts";
import { Dialog, FormActions } from "./dialog.tsx";
import { ManualLink } from "./manual-link.tsx";

export function ConsentDialog() {
  const [question] = consentQuestions.value;
  if (question === undefined) return null;
  const { title, action } = consentLabels[language.value];
  const lines = question.consequences.map((each) => consequenceText(each, language.value));
  const pages = new Set(question.consequences.flatMap(({ code }) => consequencePages[code] ?? []));
  const decline = () => question.answer(false);
  const accept = (event: SubmitEvent) => {
    event.preventDefault();
    question.answer(true);
  };
  return (
    <Dialog key={lines.join()} title={title} onClose={decline}>
      <form class="fields" onSubmit={accept}>
        {lines.map((line) => (
          <p key={line}>{escapeUnprintable(line)}</p>
        ))}
        <FormActions action={action} isDestructive onClose={decline} />
        {[...pages].map((page) => (
          <p key={page} class="dim">
            <ManualLink reference={page}>{text.value.helpLink}</ManualLink>
          </p>
        ))}
      </form>
    </Dialog>
  );
}
