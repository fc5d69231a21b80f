/** Commands that the manuals and `--help` describe in words or tables, written out. Each line must succeed. */

export const commandsInProse = `
mkdir -p docs && echo one > docs/a && echo two > b
deposito mb docs --trash
deposito put docs/ b
deposito check docs/
deposito stat b
deposito cp b docs/b
deposito mv docs/b docs/c
deposito rm docs/c
deposito du
deposito share b
deposito key add phone --can read
deposito key ls
deposito client ls
deposito put b notes/ && holds notes/b two
deposito get docs/a . && cmp a docs/a
deposito sync / ./copy && cmp b copy/b
deposito sync ./docs / --all-files && holds a one
deposito bucket show docs
echo "a long password" > password && deposito user add bia --password-file password --write docs/ --write notes/
as_bia() { DEPOSITO_CLIENT_ID=bia DEPOSITO_CLIENT_SECRET="a long password" "$@"; }
as_bia deposito ls
as_bia deposito sync notes/ ./own --delete && cmp b own/b
as_bia deposito du
as_bia deposito ls -r
as_bia deposito sync / ./both && cmp b both/notes/b && [ ! -e both/b ]
deposito policy ls
deposito policy set no-taxes --deny docs/taxes
`;
