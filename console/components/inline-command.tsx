/** A shell command inside a sentence. A browser would otherwise break the line after the hyphens of an option. */

export function InlineCommand({ command }: { readonly command: string }) {
  return (
    <code class="inline-command">
      {command
        .split(" ")
        .flatMap((word) => [" ", <span key={word}>{word}</span>])
        .slice(1)}
    </code>
  );
}
