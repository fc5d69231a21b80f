/**
 * What the manual's shell examples need around them. A block is named by the text with which it starts.
 * This file imports nothing, because test/released/ loads each release's copy of it.
 */

/** A page that is not listed runs all its blocks against one fresh server. */
export interface Page {
  /** The page starts its server itself. */
  readonly startsServer?: true;
  /** Names that the reader has to replace. */
  readonly placeholders?: Readonly<Record<string, string>>;
  /** What the text around a block assumes, or asks the reader to do first. */
  readonly before?: Readonly<Record<string, string>>;
  /** Checks that a block did what the page says. */
  readonly after?: Readonly<Record<string, string>>;
  /** The test that reads a block from the page and runs it. */
  readonly runBy?: Readonly<Record<string, string>>;
  /** Why a block cannot run in a test. */
  readonly cannotRun?: Readonly<Record<string, string>>;
}

const cat = "mkdir -p photos && echo miaow > photos/cat.jpg";
const storedCat = `${cat}; deposito put photos/`;
const alias = (name: string) =>
  `mc alias set ${name} http://127.0.0.1:9000 "$DEPOSITO_ROOT_USER" "$DEPOSITO_ROOT_PASSWORD"`;
const remote = "DEPOSITO_BUCKETS=bucket start 1 server /mnt/remote";
const rclone = "test/cluster/rclone-backup.test.ts";
const kubernetes = "it needs Kubernetes; test/helm/ installs and changes the chart";
const rcloneSection = (name: string, server: number) =>
  `export RCLONE_CONFIG_${name}_{TYPE=s3,PROVIDER=Other,ENV_AUTH=true,ENDPOINT=http://127.0.0.1:$(port ${server} 0)}`;
const peers = [0, 1, 2].map((each) => `"http://127.0.0.1:$(port ${each} 0)$HOME/mnt/${each}"`).join(" ");
/** `s3` and `api` send a request as Ana. They take the expected status first, and keep the body in the file `answer`. */
const asAna = `exits() { local code=0; "\${@:2}" || code=$?; [ $code = $1 ]; }
  ask() { [ "$(curl -q -so answer -w '%{http_code}' -u 'ana:her password' "\${@:2}")" = $1 ]; }
  signed=(--aws-sigv4 aws:amz:us-east-1:s3 -H x-amz-content-sha256:UNSIGNED-PAYLOAD)
  s3() { ask $1 "http://127.0.0.1:9000/$2" "\${signed[@]}" "\${@:3}"; [ $1 != 403 ] || shows AccessDenied; }
  api() { ask $1 "http://127.0.0.1:9001/v1/$2" "\${@:3}"; }
  shows() { [[ $(<answer) == *$1* ]]; }`;
const tour = "test/support/tour.ts";
const threeVoters = `eventually status_is '[.nodes[] | select(.membership == "voter")] | length == 3'`;
const threeDisks = `export DEPOSITO_SERVER_DIR=/mnt/a; deposito server /mnt/a /mnt/b /mnt/c; ${threeVoters}`;

export const pages: Readonly<Record<string, Page>> = {
  "README.md": {
    startsServer: true,
    placeholders: {
      // `npm run packed` builds and installs the package.
      "npm run build && npm install --global .": "",
    },
    before: {
      "npm run build": "unset DEPOSITO_ROOT_USER DEPOSITO_ROOT_PASSWORD; export DEPOSITO_SERVER_DIR=",
      "deposito login": `${cat}
        printed() { sed -En "s/^ *$1 +([^ ]+).*/\\1/p" server-0.log; }
        export DEPOSITO_CLIENT_ID=$(printed "Root user") DEPOSITO_CLIENT_SECRET=$(printed "Root password")`,
    },
    after: { "deposito login": "holds photos/cat.jpg miaow" },
    runBy: { "npm start": tour, "C=$(node": tour, date: tour, curl: tour, kill: tour },
  },
  "docs/reference/access.md": {
    placeholders: {
      "deposito user can ana get docs/taxes/": "exits 5 deposito user can ana get docs/taxes/",
      "deposito cat": "exits 4 deposito cat",
    },
    before: {
      // With `readwrite`, only the page's Deny can be the cause of a refusal.
      "deposito policy set no-taxes --deny docs/taxes\n": `${asAna}
        mkdir -p docs/taxes; echo plan > docs/plan.txt; echo private > docs/taxes/2025.pdf; deposito put docs/
        echo her password | deposito user add ana --write docs --password-file -
        deposito policy attach readwrite --user ana
        versioning=(bucket-versioning/docs -X PUT -H content-type:application/json -d '{"status":"enabled"}')
        api 200 "\${versioning[@]}"
        s3 200 docs/taxes/2025.pdf; api 200 files/docs/taxes/2025.pdf
        link=$(DEPOSITO_CLIENT_ID=ana DEPOSITO_CLIENT_SECRET='her password' json= deposito share docs/taxes/2025.pdf)
        curl -s "$link"`,
      "deposito policy set home": "deposito policy detach readwrite --user ana",
    },
    after: {
      "deposito policy set no-taxes --deny docs/taxes\n": `
        for method in GET PUT DELETE; do
          s3 403 docs/taxes/2025.pdf -X $method -d ''; api 403 files/docs/taxes/2025.pdf -X $method -d ''
        done
        s3 403 docs/taxes/new -T docs/plan.txt; api 403 files/docs/taxes/new -T docs/plan.txt
        s3 403 'docs/taxes/new?uploads=' -X POST; s3 403 'docs/taxes/2025.pdf?versionId=null'
        s3 403 docs/copy -X PUT -H x-amz-copy-source:docs/taxes/2025.pdf
        api 403 "\${versioning[@]}"; exits 22 curl -s "$link"
        for command in 'mv docs/taxes/2025.pdf docs/moved' 'publish docs/'; do
          DEPOSITO_CLIENT_ID=ana DEPOSITO_CLIENT_SECRET='her password' exits 4 deposito $command
        done
        s3 200 docs/plan.txt; s3 200 docs/new -T docs/plan.txt; holds docs/taxes/2025.pdf private
        s3 403 'docs?prefix=taxes%2F'; api 403 'records?prefix=docs/taxes/'
        api 200 'records?prefix=docs/'; shows plan.txt; shows '"isPartial":true'; exits 1 shows taxes
        s3 200 'docs?delimiter=%2F'; shows taxes/; exits 1 shows 2025.pdf
        s3 200 docs; shows taxes/2025.pdf`,
      "deposito policy set no-taxes --deny docs/taxes --deny": `
        s3 403 taxes; s3 403 'taxes?versions='; s3 403 all-files; api 403 'records?prefix=taxes/'
        s3 403 taxes/2025.pdf; s3 403 taxes/new -T docs/plan.txt
        s3 200 docs; exits 1 shows taxes; s3 200 'docs?versions='; shows taxes/2025.pdf`,
      "deposito rm": "s3 200 'docs?versions='; exits 1 shows taxes; holds taxes/2025.pdf private",
      "deposito policy set home": `api 201 files/home/ana/notes.txt -T docs/plan.txt
        s3 200 'home?prefix=ana%2F'; shows notes.txt; s3 403 home; s3 403 home/ben/notes.txt -T docs/plan.txt`,
    },
  },
  "docs/how-to/backup.md": {
    before: { "export AWS": `${remote}; ${storedCat}` },
    after: { "export AWS": `status_is '.backup.state == "complete"'`, "deposito backup": "[ -s metadata.backup ]" },
    runBy: { "#!/bin/sh": rclone, "rclone copy": rclone, "deposito ls": rclone },
  },
  "docs/reference/command-line.md": {
    startsServer: true,
    before: {
      "deposito login": `export DEPOSITO_SERVER_DIR=/mnt/a; deposito server /mnt/a /mnt/b /mnt/c
        ${threeVoters}
        export DEPOSITO_CLIENT_ID=admin DEPOSITO_CLIENT_SECRET="$DEPOSITO_ROOT_PASSWORD"`,
    },
    after: {
      mkdir: "cmp photos/cat.jpg copy/photos/cat.jpg",
      "deposito replicas": `deposito stat photos/cat.jpg --json | jq -e '.state == "safe" and .replicas == 3'`,
      "deposito rule": "holds photos/cat.jpg miaow",
    },
  },
  "docs/reference/comparison.md": {
    cannotRun: { "node test/": "it needs a checkout of ceph/s3-tests" },
  },
  "docs/reference/configuration.md": {
    startsServer: true,
    placeholders: { "10.0.0.": "127.0.0." },
    after: {
      echo: `${storedCat}; eventually jq -es 'any(.name == "photos/cat.jpg")' audit.log`,
      "deposito init": "[ -s deposito-cluster/deposito@.service ]",
    },
    cannotRun: { "#!/bin/sh": "certbot runs it, as root", useradd: "it needs root and systemd" },
  },
  "docs/how-to/disks.md": {
    startsServer: true,
    before: {
      "deposito server": "export DEPOSITO_SERVER_DIR=/mnt/a",
      "deposito backup": `stop 0; rm -r /mnt/a /mnt/b; deposito server /mnt/a /mnt/b
        eventually status_is '.nodes | length == 2'; ${storedCat} --replicas 2
        stop 0; rm -r /mnt/a; export DEPOSITO_SERVER_DIR=/mnt/b`,
    },
    after: { "deposito backup": "holds photos/cat.jpg miaow" },
  },
  "docs/how-to/encryption.md": {
    startsServer: true,
    before: {
      "deposito encryption status": `export "$(deposito encryption generate)"; deposito server /data; ${storedCat}`,
      "export AWS": `DEPOSITO_BUCKETS=bucket,another-bucket start 1 server /mnt/remote
        export AWS_ACCESS_KEY_ID=… AWS_SECRET_ACCESS_KEY=…; deposito remote add offsite https://s3.example.com/bucket`,
    },
    after: {
      "deposito rule": "[[ $(deposito stat vault/note.txt) == *sse-s3* ]]",
      "deposito encryption existing":
        "is_encrypted() { [[ $(deposito stat photos/cat.jpg) == *sse-s3* ]]; }; eventually is_encrypted",
    },
  },
  "docs/how-to/events.md": {
    before: { "deposito webhook add": `${cat}; echo a-token > token.txt; ${alias("store")}; mc mb store/photos` },
    after: {
      "mc event add": "[[ $(mc event ls store/photos) == *thumbs* ]]",
      "mc event rm": "[[ $(mc event ls store/photos) != *thumbs* ]]",
    },
  },
  "docs/reference/from-minio.md": {
    startsServer: true,
    placeholders: { "old:9000": "127.0.0.1:9000", "new:9000": "127.0.0.1:$(port 1 0)", " --console-address :9001": "" },
    before: {
      "export MINIO": [
        "unset DEPOSITO_ROOT_USER DEPOSITO_ROOT_PASSWORD",
        "(export MINIO_ROOT_USER=my-app MINIO_ROOT_PASSWORD=my-password MINIO_UPDATE=off",
        "minio server /data --address 127.0.0.1:9000 --console-address 127.0.0.1:9001) & real=$!",
        "eventually mc alias set real http://127.0.0.1:9000 my-app my-password",
        `${cat}; eventually mc mb real/photos; mc cp photos/cat.jpg real/photos`,
        "eventually mc admin user add real anna her-password; mc admin service stop real; wait $real",
      ].join("\n"),
      "mc alias": "start 1 server /mnt/new",
    },
    after: {
      "export DEPOSITO": "mc admin user info real anna",
      "deposito import /data --remove-minio --force": "[ ! -e /data/.minio.sys ]; holds photos/cat.jpg miaow",
      "mc alias": "DEPOSITO_SERVER_DIR=/mnt/new holds photos/cat.jpg miaow",
    },
  },
  "docs/reference/http-api.md": {
    after: { "tar -c": "holds backup/photos/cat.jpg miaow; [ -s photos.zip ]" },
  },
  "docs/how-to/kubernetes.md": {
    cannotRun: {
      docker: "it needs Docker",
      "kubectl create": kubernetes,
      "helm test": kubernetes,
      "helm upgrade": kubernetes,
      "kubectl delete": kubernetes,
      "kubectl exec": kubernetes,
    },
  },
  "docs/reference/library.md": { cannotRun: { npm: "it needs a registry; `npm run packed` installs the same file" } },
  "docs/how-to/nodes.md": {
    startsServer: true,
    placeholders: { "store-3": '"$third"', n3: '"$third"', n4: '"$(node_id /mnt/a)"' },
    before: { "deposito what-if": `${threeDisks}; third=$(node_id /mnt/c)` },
    after: { "deposito node remove": "eventually status_is '.nodes | length == 2'" },
  },
  "docs/reference/periods.md": {
    before: { "mc version": `${storedCat}; ${alias("store")}; deposito rule set photos/ --versions 30d` },
    after: { "mc version": '[[ $(deposito rule ls) == *"90 d (trash: 30 d)"* ]]' },
  },
  "docs/how-to/programs.md": { runBy: { "send()": "test/cluster/manual-examples.test.ts" } },
  "docs/how-to/public-files.md": {
    before: {
      "deposito publish photos/\n": storedCat,
      "deposito publish site/": "echo welcome | deposito put - --name site/index.html",
    },
    after: {
      "deposito unpublish": "[[ $(curl -s --no-fail http://127.0.0.1:9000/photos/cat.jpg) == *AccessDenied* ]]",
      "deposito publish site/": '[ "$(curl -s -H Accept:text/html http://127.0.0.1:9000/site/)" = welcome ]',
      "deposito publish photos/ --as": '[ "$(curl -s http://127.0.0.1:9000/my-photos/cat.jpg)" = miaow ]',
    },
  },
  "docs/how-to/recovery.md": {
    startsServer: true,
    placeholders: { "b-8557bd": '"$old"', "'http://10.0.0.{1...3}:9000/data'": peers, "mv /data/": "mv /mnt/other/" },
    before: {
      "mkdir /mnt/b": `${threeDisks}; ${storedCat}
        old=$(node_id /mnt/b); stop 0; rm -r /mnt/b; mkdir /mnt/b; deposito server /mnt/a /mnt/b /mnt/c`,
      "export DEPOSITO": `stop 0; DEPOSITO_SERVER_DIR=/mnt/1
        for each in 0 2; do launch $each server ${peers}; done; start 1 server ${peers}
        ${threeVoters}; ${storedCat} --replicas 3; old=$(node_id /mnt/0); stop 0; rm -r /mnt/0`,
      "deposito status": `eventually status_is "all(.nodes[]; .id != \\"$old\\")"; eventually deposito status --check`,
      "export AWS": `stop 0; stop 1; stop 2; ${remote}; DEPOSITO_SERVER_DIR=/data; deposito server /data
        ${storedCat}; export AWS_ACCESS_KEY_ID=… AWS_SECRET_ACCESS_KEY=…
        deposito remote add offsite https://s3.example.com/bucket/prefix --json | jq -r .recoveryKey > key.txt
        deposito rule set / --remote offsite; eventually status_is '.remotes[0].files == 1'
        deposito remote backup offsite; stop 0; rm -r /data`,
      "deposito login": 'export DEPOSITO_CLIENT_SECRET="$DEPOSITO_ROOT_PASSWORD"',
      "deposito backup": `unset DEPOSITO_CLIENT_SECRET; stop 0; stop 1; rm -r .config /data
        deposito server /data; ${storedCat}; stop 0`,
      "rclone copy --metadata other": `start 1 server /mnt/other; echo woof > dog.jpg
        DEPOSITO_SERVER_DIR=/mnt/other deposito put dog.jpg --prefix pets/
        ${rcloneSection("KEPT", 0)}; ${rcloneSection("OTHER", 1)}`,
      "mkdir -p": "stop 1",
    },
    after: {
      "mkdir /mnt/b": `${threeVoters}; holds photos/cat.jpg miaow`,
      "deposito login": "cmp photos/cat.jpg copy/photos/cat.jpg",
      "deposito restore": "deposito server /data; holds photos/cat.jpg miaow",
      "rclone copy --metadata --ignore": "holds pets/dog.jpg woof",
    },
  },
  "docs/how-to/remotes.md": {
    before: { "export AWS": `${remote}; ${storedCat}` },
    after: { "deposito remote remove": "holds photos/cat.jpg miaow" },
  },
  "docs/reference/rules.md": {
    startsServer: true,
    before: {
      "deposito rule set photos/": `deposito server /data /mnt/b /mnt/c
        ${threeVoters}; ${storedCat}`,
    },
    after: {
      "deposito rm": "holds photos/cat.jpg miaow",
      "deposito rule set backups/": '[[ $(echo new | deposito put - --name backups/new) == *"3 replicas"* ]]',
      "deposito rule remove": "[[ $(deposito rule ls) != *logs/* ]]",
    },
  },
  "docs/reference/s3.md": {
    before: { restic: "export RESTIC_PASSWORD=of-the-repository" },
  },
  "docs/how-to/secrets.md": {
    before: { "aws sts": "export AWS_ACCESS_KEY_ID=… AWS_SECRET_ACCESS_KEY=… AWS_DEFAULT_REGION=us-east-1" },
  },
  "docs/reference/server.md": {
    startsServer: true,
    after: { export: "curl -s http://127.0.0.1:9000/site" },
  },
  "docs/how-to/three-machines.md": {
    startsServer: true,
    placeholders: { "'http://10.0.0.{1...3}:9000/data'": peers, "10.0.0.1": "127.0.0.1" },
    before: {
      export: `export DEPOSITO_SERVER_DIR=; for each in 1 2; do launch $each server ${peers}; done`,
      "deposito login": 'export DEPOSITO_CLIENT_SECRET="$DEPOSITO_ROOT_PASSWORD"',
    },
    after: { "deposito login": threeVoters },
    cannotRun: { "tar -xzf": "it installs a release's archive, as root" },
  },
  "docs/reference/upgrade.md": {
    placeholders: { "deposito-$pod": '"$(node_id /data)"' },
    cannotRun: { "docker compose exec": "it needs Docker", "docker compose up": "it needs Docker" },
  },
};
