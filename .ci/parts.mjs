// The parts of the long run. A test class belongs to the first part that matches its full name, so each test is in exactly one.
//   node .ci/parts.mjs                                   the names of the parts
//   node .ci/parts.mjs PART needs|projects|filter|classes
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

// The needs are those of tools.txt. .ci/run starts the server for 'postgres', and builds for 'release'.
const parts = {
  arrivals: {
    classes: [
      /Arrival|CopyInto|IdleCost|Avro|Connect(ed|ion)\w*$/, /\.(Uploads|TableFiles|RoundTrips)\./,
      /\.(Upload(?!View)|DailyUpload|Import|Inbox|S3|Blob\w*Trigger|WorkerBlob)\w*$/,
    ],
    needs: 'python clients postgres spark',
  },
  platforms: { classes: [/\.Platforms\./], needs: 'wine ntfs clients' },
  packages: { classes: [/\.(Install|Worker|Infra)\./], needs: 'release' },
  manual: { classes: [/\.(Documentation|Samples)\./], needs: 'shells python programs clients postgres science office' },
  dashboard: { classes: [/EndToEnd\.Dashboard\./], needs: 'chromium' },
  failover: { classes: [/\.Cluster\.(Elastic\.|FaultSchedule|Recovery|QueueFailure|ClusterCrash)/], needs: '' },
  cluster: { classes: [/\.Cluster\./], needs: '' },
  streams: { classes: [/\.(Streams|EventHubs|Kafka|Released)\./], needs: 'postgres clients' },
  crashes: { classes: [/\.Faults\./], needs: '' },
  postgres: { classes: [/\.(Gateway|Postgres|PostgresDialect)\./], needs: 'clients jdbc tools postgres' },
  sql: { classes: [/\.(Sql|Batch)\./], needs: 'postgres' },
  simulation: { classes: [/\.(Simulation|Exchange)\./], needs: 'python redis' },
  compute: { classes: [/\.(Training|Grid|Commands|Runners|Python)\./], needs: 'python programs wasi science vision' },
  commits: { classes: [/\.(Commits|InProcess)\./], needs: '' },
  storage: { classes: [/\.(Storage|Interop|Governance)\./], needs: 'python' },
  rest: { classes: [/./], needs: 'shells prometheus' },
};

// A page is tested in a browser, whatever its subject.
const partOf = name => ['dashboard', ...Object.keys(parts)].find(part => parts[part].classes.some(pattern => pattern.test(name)));

function sources(folder) {
  return readdirSync(folder, { withFileTypes: true }).filter(entry => !/^(bin|obj|node_modules)$/.test(entry.name)).flatMap(entry => {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) return sources(path);
    return path.endsWith('.cs') ? [readFileSync(path, 'utf8')] : [];
  });
}

// xUnit runs only public classes.
function classesOf(source) {
  const namespace = source.match(/^namespace ([\w.]+);/m)?.[1];
  return [...source.matchAll(/^public (?:\w+ )*class (\w+)/gm)].map(([, name]) => `${namespace}.${name}`);
}

function describe(part) {
  const tests = join(import.meta.dirname, '../tests');
  const found = readdirSync(tests).filter(project => /\.(Tests|EndToEnd)$/.test(project))
    .map(project => ({ project, names: sources(join(tests, project)).flatMap(classesOf).filter(name => partOf(name) === part) }))
    .filter(({ names }) => names.length > 0);
  const classes = [...new Set(found.flatMap(({ names }) => names))];
  return {
    needs: parts[part].needs,
    projects: found.map(({ project }) => project).join(':'),
    filter: classes.map(name => `FullyQualifiedName~${name}.|FullyQualifiedName~${name}+`).join('|'),
    classes: classes.join('\n'),
  };
}

const [part, field = 'classes'] = process.argv.slice(2);
if (part === undefined) {
  console.log(Object.keys(parts).join('\n'));
} else if (Object.hasOwn(parts, part)) {
  console.log(describe(part)[field]);
} else {
  console.error(`The long run has no part '${part}'. Choose one of: ${Object.keys(parts).join(', ')}.`);
  process.exitCode = 2;
}
