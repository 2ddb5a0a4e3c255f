// Ends a test run: prints the time of each test class, the tests that failed, hung or crashed their host, and then the totals.
//   node .ci/summary.mjs tests/*/TestResults
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';

const maxMessageLines = 20;
const entities = { lt: '<', gt: '>', amp: '&', quot: '"', apos: "'" };
const decode = text => text.replace(/&(?:#(x?[\da-f]+)|(\w+));/gi, (all, code, name) =>
  code ? String.fromCodePoint(Number(`0${code}`)) : entities[name] ?? all);
const attribute = (xml, name) => decode(xml.match(new RegExp(`\\s${name}="([^"]*)"`))?.[1] ?? '');
const content = (xml, name) => decode(xml.match(new RegExp(`<${name}>([^<]*)`))?.[1] ?? '');
// Each part starts with an element's attributes and runs up to the next such element.
const elements = (xml, name) => xml.split(new RegExp(`<${name}(?=\\s)`)).slice(1);

const totals = { passed: 0, failed: 0, skipped: 0 };

function fail(title, message) {
  totals.failed++;
  const lines = message.trim().split(/\r?\n/);
  console.log(title);
  for (const line of lines.slice(0, maxMessageLines)) console.log(`    ${line.slice(0, 1000)}`);
  if (lines.length > maxMessageLines) console.log(`    (${lines.length - maxMessageLines} more lines)`);
}

const read = (folder, pattern) => readdirSync(folder, { recursive: true })
  .filter(file => pattern.test(file)).map(file => readFileSync(join(folder, file), 'utf8')).join('');

// The sum of its tests' durations. Classes run side by side, so these add up to more than the run takes.
function printTimes(folders) {
  const classes = new Map();
  for (const result of folders.flatMap(folder => elements(read(folder, /\.trx$/), 'UnitTestResult'))) {
    const name = attribute(result, 'testName').replace(/\(.*/s, '').replace(/\.[^.]*$/, '');
    const [hours = 0, minutes = 0, seconds = 0] = attribute(result, 'duration').split(':').map(Number);
    const sum = classes.get(name) ?? { seconds: 0, tests: 0 };
    classes.set(name, { seconds: sum.seconds + (hours * 60 + minutes) * 60 + seconds, tests: sum.tests + 1 });
  }
  if (classes.size > 0) console.log('seconds  tests  class');
  for (const [name, { seconds, tests }] of [...classes].sort(([, a], [, b]) => b.seconds - a.seconds)) {
    console.log(`${seconds.toFixed(1).padStart(7)}  ${String(tests).padStart(5)}  ${name}`);
  }
}

function report(folder) {
  const trx = read(folder, /\.trx$/);
  for (const result of elements(trx, 'UnitTestResult')) {
    const outcome = attribute(result, 'outcome');
    if (outcome === 'Passed') totals.passed++;
    else if (outcome === 'NotExecuted') totals.skipped++;
    else fail(`FAILED ${attribute(result, 'testName')}`, content(result, 'Message'));
  }

  // The blame collector writes a sequence file only if the test host did not end normally.
  const unfinished = elements(read(folder, /Sequence[^/\\]*\.xml$/), 'Test').filter(test => attribute(test, 'Completed') === 'False');
  const errors = elements(trx, 'RunInfo').filter(info => attribute(info, 'outcome') === 'Error').map(info => content(info, 'Text'));
  // xUnit also logs each failed test as an error of the run.
  const runErrors = errors.filter(text => !text.trimEnd().endsWith('[FAIL]'));
  const names = [...new Set(unfinished.map(test => `Still running: ${attribute(test, 'Name')}`))];
  if (names.length > 0 || runErrors.length > 0) {
    const problem = names.length > 0 ? 'the test host hung or crashed' : 'an error outside of tests';
    fail(`FAILED ${basename(dirname(folder))}: ${problem}`, [...names, ...runErrors].join('\n'));
  }
}

const folders = process.argv.slice(2).filter(existsSync);
if (folders.length === 0) console.log('No test has run: see the errors of the build above.');
printTimes(folders);
folders.forEach(report);
if (process.env.PIPELINE_TIMES) console.log(process.env.PIPELINE_TIMES);
if (process.env.PIPELINE_SEED) console.log(`PIPELINE_SEED=${process.env.PIPELINE_SEED}`);
console.log(`${totals.passed} passed, ${totals.failed} failed, ${totals.skipped} skipped`);
