// Turns a module's output into the bytes of its result: see RowText and ModuleOutputs on the server.

import { base64, concat, utf8 } from "../bytes.js";
import { ModuleFailure, byteSize } from "./failure.js";

const MAX_ROWS = 1_000_000;
const ESCAPES = { "\\": "\\\\", "\t": "\\t", "\n": "\\n", "\r": "\\r" };
const strictUtf8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

// They accept at least what the server does, which has the last word.
const VALUES = {
  text: /^/,
  integer: /^[+-]?\d+\0*$/,
  number: /^[\s\x85]*[+-]?((\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?|nan|infinity)[\s\x85]*\0*$/i,
  boolean: /^(true|t|1|false|f|0)$/,
};

const line = values => utf8(`${values.map(value => value.replace(/[\\\t\n\r]/g, character => ESCAPES[character])).join("\t")}\n`);

function decodeLine(bytes, number) {
  try {
    return strictUtf8.decode(bytes).replace(/\r+$/, "");
  } catch {
    throw new ModuleFailure(`Line ${number} of the output is not UTF-8.`);
  }
}

function checkRow(columns, text, number) {
  const values = text.split("\t");
  if (values.length !== columns.length) {
    const count = values.length > columns.length ? "more" : values.length;
    throw new ModuleFailure(`Line ${number} of the output has ${count} tab-separated values; there are ${columns.length} columns.`);
  }
  for (const [index, value] of values.entries()) {
    if (value === "\\N" || VALUES[columns[index].type].test(value)) continue;
    const shown = value.length <= 40 ? value : `${value.slice(0, 40)}…`;
    throw new ModuleFailure(`Line ${number} of the output: '${shown}' is not a valid value for column '${columns[index].name}'.`);
  }
}

// What the server could not read fails here, where the reason goes along.
function rowsResult(columns, output) {
  const isPlain = columns.length === 1 && columns[0].name === "line" && columns[0].type === "text";
  for (let start = 0, number = 1; start < output.length; number++) {
    if (number > MAX_ROWS) throw new ModuleFailure(`The output has more than ${MAX_ROWS.toLocaleString("en")} lines.`);
    const newline = output.indexOf(0x0a, start);
    const end = newline < 0 ? output.length : newline;
    const text = decodeLine(output.subarray(start, end), number);
    if (!isPlain) checkRow(columns, text, number);
    start = end + 1;
  }
  return concat([line(columns.map(column => column.name)), output]);
}

function filesResult(files, output, maxBytes) {
  const lines = [line(["file", "content"])];
  let length = lines[0].length;
  for (const [path, bytes] of output.length > 0 ? [...files, ["stdout.txt", output]] : files) {
    if (length + Math.floor(bytes.length / 3) * 4 > maxBytes) {
      throw new ModuleFailure(`In base64, the module's output files exceed the limit of ${byteSize(maxBytes)}.`);
    }
    lines.push(line([path, base64(bytes)]));
    length += lines.at(-1).length;
  }
  return concat(lines);
}

// A module may write its rows to a file, whose content follows standard output.
function standardOutput({ stdout, disk }, name, maxBytes) {
  const [, file] = name ? [...disk.filesOf(name)].find(([path]) => path === name) ?? [] : [];
  if (!file) return stdout.content.bytes;
  if (stdout.content.length + file.length > maxBytes) throw new ModuleFailure(
      `The module exceeded its maxResultSize of ${byteSize(maxBytes)}.`);
  return concat([stdout.content.bytes, file]);
}

/** The result of a process that has ended well. */
export function resultOf(process, unit, maxBytes) {
  const [folder, output] = [unit.files?.outputs, standardOutput(process, unit.files?.stdout, maxBytes)];
  const result = folder ? filesResult(process.disk.filesOf(folder), output, maxBytes) : rowsResult(unit.columns, output);
  if (result.length > maxBytes) throw new ModuleFailure(`The result has ${result.length} bytes; it must have 1 to ${maxBytes}.`);
  return result;
}
