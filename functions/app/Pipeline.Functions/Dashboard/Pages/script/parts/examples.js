// Specs to begin with: one for each kind of job, and streams. They need no data, so they work in an empty app.

const deliveries = [
  "select range as id, date '2026-01-01' + (range % 90)::int as day, ['north', 'south', 'west'][range % 3 + 1] as depot,",
  "  1 + range * 7 % 40 as km, 10 + 2 * km + range * 13 % 9 as minutes",
  "from range(1000)",
];

export const sampleData = { kind: "batch", name: "sample-data", query: ["create table if not exists sample_deliveries as", ...deliveries] };

export const examples = {
  batch: {
    kind: "batch", name: "minutes-by-depot",
    query: ["with deliveries as (", ...deliveries, ")",
      "select depot, count(*) as trips, avg(minutes) as minutes from deliveries group by depot"],
  },
  "sample data": sampleData,
  training: {
    kind: "workflow", name: "sample-model",
    steps: {
      data: { query: sampleData.query },
      "sample-minutes": { kind: "training", data: { dataset: "sample_deliveries", label: "minutes", features: ["km", "depot"] } },
    },
  },
  simulation: {
    kind: "simulation", name: "mountain", program: "shallow-water", parameters: { case: 5, rows: 64, columns: 128, days: 5 },
    ranks: 2, outputs: { every: 300, fields: false, images: true },
  },
  grid: {
    kind: "grid", name: "signal-search", project: "sky", application: "signal",
    parameters: {
      rate: 8192, block: 131072, drift: { from: -2, to: 2, step: 0.25 },
      recording: { samples: 524288, seed: 42, signals: [{ frequency: 1420.4, drift: -1.25, power: 0.008 }] },
    },
    minQuorum: 2, delayBound: "10m",
  },
};

const trades = { hub: "trades", columns: { id: "BIGINT", symbol: "VARCHAR", price: "DOUBLE", size: "BIGINT", time: "TIMESTAMP" }, eventTime: "time", partitionKey: ["symbol"] };

export const streamExamples = {
  averages: {
    name: "vwap", ...trades,
    query: ["select symbol, window_start, window_end, sum(price * size) / sum(size) as vwap, count(*) as trades", "from trades", "group by symbol, tumble(time, interval '10 seconds')"],
    watermark: { delay: "1s", idle: "5s" }, sinks: [{ dataset: "vwap", partitionBy: "day" }],
  },
  alerts: {
    name: "movers", ...trades,
    query: ["select symbol, window_end, round(100 * (arg_max(price, id) / arg_min(price, id) - 1), 2) as percent", "from trades", "group by symbol, tumble(time, interval '10 seconds')", "having count(*) > 1"],
    watermark: { delay: "1s", idle: "5s" }, sinks: [{ alert: { name: "rising", when: "percent > 1" } }],
  },
};
