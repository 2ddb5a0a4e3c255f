// Numbers of a table as people read them: with thousands apart, and with the same decimals throughout a column.

const SAMPLED = 1000, MAX_DECIMALS = 6, SIGNIFICANT = 5;
// Numbers that name something have no thousands.
const IDENTIFIER = /(^|[_ ])(id|no|nr|number|year|zip|code|port|version)$|key$/i, CAMEL_CASE_IDENTIFIER = /([a-z](Id|Year)|ID)$/;

const grouped = digits => digits.replace(/^(-?)(\d+)/, (_, sign, whole) => sign + whole.replace(/\B(?=(\d{3})+$)/g, ","));

const areYears = values => values.every(value => value >= 1000 && value < 2200);

const decimalsOf = digits => digits.split(".")[1]?.replace(/0+$/, "").length ?? 0;

// A decimal keeps all its digits; it loses only the zeros that all its column's values end with. Money keeps its cents.
const ofDecimals = (values, scale) => {
  const digitsOf = value => typeof value === "number" ? value.toFixed(Math.min(scale, 100)) : value;
  const exactOf = value => typeof value === "number" && !/e/.test(String(value)) ? String(value) : digitsOf(value);
  const usual = Math.max(Math.min(scale, 2), ...values.map(value => decimalsOf(exactOf(value))));
  return value => {
    const [whole, fraction = ""] = exactOf(value).split(".");
    const decimals = fraction.replace(/0+$/, "").padEnd(usual, "0");
    return grouped(decimals ? `${whole}.${decimals}` : whole);
  };
};

// A floating-point column is rounded to five digits of its largest value, and to no fewer than two decimals.
const ofFloats = values => {
  const finite = values.filter(Number.isFinite), largest = Math.max(0, ...finite.map(Math.abs));
  const wanted = Math.max(2, SIGNIFICANT - 1 - Math.floor(Math.log10(largest || 1)));
  const decimals = Math.min(wanted, MAX_DECIMALS, Math.max(0, ...finite.map(value => decimalsOf(value.toFixed(MAX_DECIMALS + 1)))));
  return value => {
    if (!Number.isFinite(value)) return String(value);
    const size = Math.abs(value), rounded = value.toFixed(decimals);
    // No value is shown as a zero or as a whole number that it is not.
    if (size >= 1e15 || (size > 0 && Number(rounded) === 0)) return String(Number(value.toPrecision(3)));
    return grouped(decimals === 0 && !Number.isInteger(value) ? String(Number(value.toPrecision(15))) : rounded);
  };
};

/** A function that formats the values of a numeric column, which are numbers or, with many digits, strings. */
export const readable = ({ name, type }, rows, index) => {
  const values = rows.slice(0, SAMPLED).map(row => row[index]).filter(value => value !== null);
  if (type.startsWith("DECIMAL")) return ofDecimals(values, Number(/,(\d+)/.exec(type)?.[1] ?? 0));
  if (type === "DOUBLE" || type === "FLOAT") return ofFloats(values);
  return IDENTIFIER.test(name) || CAMEL_CASE_IDENTIFIER.test(name) || areYears(values) ? String : value => grouped(String(value));
};
