/** Commands that the manuals and `--help` describe in words or tables, written out. Each line must succeed. */

import type { Release } from "../builds.ts";

const ofEveryRelease = `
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
`;

const since060 = `${ofEveryRelease}
deposito put b notes/ && holds notes/b two
deposito get docs/a . && cmp a docs/a
deposito sync / ./copy && cmp b copy/b
deposito sync ./docs / --all-files && holds a one
deposito bucket show docs
`;

const withTwoFolders = `
echo "a long password" > password && deposito user add bia --password-file password --write docs/ --write notes/
as_bia() { DEPOSITO_CLIENT_ID=bia DEPOSITO_CLIENT_SECRET="a long password" "$@"; }
as_bia deposito ls
as_bia deposito sync notes/ ./own --delete && cmp b own/b
`;

const aboveTwoFolders = `
as_bia deposito du
as_bia deposito ls -r
as_bia deposito sync / ./both && cmp b both/notes/b && [ ! -e both/b ]
`;

const withPolicies = `
deposito policy ls
deposito policy set no-taxes --deny docs/taxes
`;

export const commandsInProse: Readonly<Record<Release, string>> = {
  "0.5.0": `${ofEveryRelease}
deposito sync "" ./copy && cmp b copy/b
deposito sync ./docs "" && holds a one
deposito sync "" ./copy --delete
deposito ls "" --ca ""
deposito history "" --deleted
deposito du ""
echo three > b; deposito put b errors.log; [ $? = 3 ] && holds b three
echo four > b; deposito put b ""; [ $? = 3 ] && holds b four
rm -r docs; deposito get docs/ gone/; [ $? = 3 ] && [ -s docs/a ]
deposito rule set "" --after 365d delete
deposito key add --can read --folder ""
deposito mc alias set store http://127.0.0.1:9000 admin "$DEPOSITO_ROOT_PASSWORD"
deposito mc mb store/first ""; [ $? = 1 ] && deposito mc ls store/first
deposito mc admin user add store ana "a long password"
deposito mc admin policy set store "" user=ana
deposito mc admin user svcacct ls store ""
`,
  "0.6.0": since060 + withTwoFolders + aboveTwoFolders,
  // 0.7.0 itself fails `aboveTwoFolders`.
  "0.7.0": since060 + withTwoFolders + withPolicies,
  "0.8.0": since060 + withTwoFolders + aboveTwoFolders + withPolicies,
  "0.9.0": since060 + withTwoFolders + aboveTwoFolders + withPolicies,
  "0.10.0": since060 + withTwoFolders + aboveTwoFolders + withPolicies,
};
