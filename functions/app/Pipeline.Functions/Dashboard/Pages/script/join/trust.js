// Decides what may run here: what the project's key signed for this host. See ProjectTrust and SignedContent of the native client.

import { concat, fromBase64, int64s, sha256, utf8 } from "./bytes.js";

const VERSIONS = [1, 2, 3, 4, 5];
const TICKS_AT_1970 = 621_355_968_000_000_000n;
const INPUT_PATH = /^inputs\/[\w-]{1,128}\/[\w-]{1,128}$/;
const FILE_PATH = /^files\/[0-9a-f]{64}$/;

const text = value => concat([int64s(utf8(value).length), utf8(value)]);

const bitsOf = number => new BigInt64Array(Float64Array.of(number).buffer)[0];

// A Date has milliseconds, and the signature covers tenths of a microsecond.
function ticksOf(time) {
  const fraction = /\.(\d+)/.exec(time)?.[1] ?? "";
  return TICKS_AT_1970 + BigInt(Date.parse(time.replace(/\.\d+/, ""))) * 10_000n + BigInt(fraction.padEnd(7, "0"));
}

const applicationFields = ({ name, version }) => [text(name), int64s(version)];

const assignmentFields = task => [
  ...[task.resultId, task.jobId, task.unitName].map(text),
  ...applicationFields(task.application),
  ...[task.inputPath, task.inputSha256].map(text),
  int64s(ticksOf(task.deadline), bitsOf(task.flops), task.memoryBytes, task.diskBytes, task.maxResultBytes, task.sharedFiles.length),
  ...task.sharedFiles.flatMap(file => [text(file.name), text(file.path), int64s(file.length), text(file.sha256)]),
];

const isSupported = ({ name, version }) => name === "wasm" && VERSIONS.includes(version);

export class ProjectTrust {
  #key;
  #hostId;

  constructor(key, hostId) {
    this.#key = key;
    this.#hostId = hostId;
  }

  /** Trusts the key that the host got when it registered, if the page shows the same. */
  static async open({ projectKey, hostId }, fingerprint) {
    const bytes = fromBase64(projectKey);
    if (await sha256(bytes) !== fingerprint) {
      throw new Error("The project's key has changed since you joined. If its operator confirms that, clear this site's data.");
    }
    const key = await crypto.subtle.importKey("spki", bytes, { name: "ECDSA", namedCurve: "P-256" }, false, ["verify"]);
    return new ProjectTrust(key, hostId);
  }

  /** The applications that a browser has and that the project has signed. */
  async applications(signedApplications) {
    const trusted = [];
    for (const { application, signature } of signedApplications.filter(signed => isSupported(signed.application))) {
      const fields = [text("pipeline-grid-application-1"), ...applicationFields(application)];
      if (await this.#verify(signature, fields)) trusted.push(application);
    }
    if (trusted.length === 0) throw new Error("The project has no signed application that a browser can run.");
    return trusted;
  }

  /** Throws unless the task may run here. */
  async check({ assignment, signature }) {
    if (!await this.#verify(signature, [text("pipeline-grid-assignment-1"), text(this.#hostId), ...assignmentFields(assignment)])) {
      throw new Error("It is not signed by the project for this host.");
    }
    if (!INPUT_PATH.test(assignment.inputPath) || !assignment.sharedFiles.every(file => FILE_PATH.test(file.path))) {
      throw new Error("The paths of its files are not valid.");
    }
    if (!isSupported(assignment.application)) throw new Error("Its application does not run in a browser.");
  }

  #verify(signature, fields) {
    return crypto.subtle.verify({ name: "ECDSA", hash: "SHA-256" }, this.#key, fromBase64(signature), concat(fields));
  }
}
