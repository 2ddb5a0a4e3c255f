using static Pipeline.Sql.Postgres.Lambdas;

namespace Pipeline.Sql.Postgres;

/// <summary>Translates the conditions that SQL has its own syntax for: IS, BETWEEN, IN, ANY, EXISTS and comparisons of rows.</summary>
internal sealed class PredicateTranslator(ExpressionTranslator expressions)
{
    private readonly TranslationContext _context = expressions.Context;

    public Value Translate(Expr predicate) => predicate switch
    {
        Conjunction all => Join(all.Operator, all.Operands.Select(expressions.Boolean)),
        Negation negation => Not(expressions.Boolean(negation.Operand)),
        IsTest test => Is(test),
        Between between => Between(between),
        Operation { Operands: [var left, RowConstructor right] } rows => CompareRows(rows.Operator, Fields(left), Fields(right)),
        InList { Operand: RowConstructor } list => RowIn(Fields(list.Operand), list.Items),
        InList list => In(expressions.Translate(list.Operand), expressions.Translate(list.Items)),
        ArrayComparison comparison => Compare(comparison),
        SubqueryComparison comparison => Compare(comparison, nullIsFalse: false),
        ExistsSubquery exists => Value.Bool($"EXISTS ({expressions.Subquery(exists.Query).Sql})"),
        _ => throw Errors.Unsupported("Comparing a row with anything but a list of values", "Use IN, or compare each column."),
    };

    public Value Compare(SubqueryComparison comparison, bool nullIsFalse)
    {
        var left = Fields(comparison.Operand);
        var query = expressions.Subquery(comparison.Query);
        var projection = new Projection(query);
        var right = query.IsOpen ? [new Value("", SqlType.Unresolved)] : projection.Values.ConvertAll(_context.Casts.Resolve);
        if (left is [var single] && right is [var column] && Comparisons.IsComparison(comparison.Operator))
        {
            var aligned = Comparisons.Align([single, column], _context, Comparisons.IsOrdering(comparison.Operator));
            var rows = query.IsOpen ? query.Sql : projection.Select([aligned[1]]);
            var quantifier = comparison.IsAll ? "ALL" : "ANY";
            return Value.Bool($"({aligned[0]} {comparison.Operator} {quantifier} ({rows}))");
        }

        var test = CompareRows(comparison.Operator, left, right);
        if (comparison.IsAll) test = Not(test);
        var found = $"EXISTS (SELECT 1 FROM {projection.From} WHERE {test})";
        if (nullIsFalse) return Value.Bool(found);
        var any = Value.Bool(
            $"CASE WHEN {found} THEN true WHEN NOT EXISTS (SELECT 1 FROM {projection.From} WHERE {test} IS NULL) THEN false END");
        return comparison.IsAll ? Not(any) : any;
    }

    private static Value Not(Value condition) => Value.Bool($"(NOT {condition})");

    private static Value Join(string keyword, IEnumerable<Value> conditions) => Value.Bool($"({string.Join($" {keyword} ", conditions)})");

    private List<Value> Fields(Expr row) => expressions.Translate(row is RowConstructor constructor ? constructor.Fields : [row]);

    // A row is null if all its fields are, and not null if none is.
    private Value Is(IsTest test)
    {
        var fields = expressions.WholeRow(test.Operand) is { IsOpen: false } row
            ? row.Columns.Select(column => column.Value) : Fields(test.Operand);
        if (test.What != "NULL") fields = fields.Select(field => _context.Casts.Resolve(field, SqlType.Bool));
        return Join("AND", fields.Select(field => Value.Bool($"{field} IS {(test.IsNegated ? "NOT " : "")}{test.What}")));
    }

    private Value Between(Between between)
    {
        var values = Comparisons.Align(expressions.Translate([between.Operand, between.Low, between.High]), _context, isOrdering: true);
        if (!between.IsSymmetric) return Value.Bool($"({values[0]} BETWEEN {values[1]} AND {values[2]})");
        return Value.Bool(Let(values, x => $"({x[0]} BETWEEN {x[1]} AND {x[2]} OR {x[0]} BETWEEN {x[2]} AND {x[1]})"));
    }

    private Value In(Value operand, IReadOnlyList<Value> items)
    {
        // PostgreSQL gives several constants the operand's type first, so a real is found in (0.1, 0.2) but not in (0.1).
        if (operand.Kind == Kind.Float4 && items.Count(item => item.IsConstant) > 1)
            items =
                [.. items.Select(item => item is { IsConstant: true, Type.IsExact: true } ? Numerics.Convert(item, operand.Type) : item)];
        return AlignedIn(operand, items);
    }

    private Value AlignedIn(Value operand, IReadOnlyList<Value> items)
    {
        var values = Comparisons.Align([operand, .. items], _context);
        return Value.Bool($"({values[0]} IN ({string.Join(", ", values.Skip(1))}))");
    }

    private Value RowIn(List<Value> row, IReadOnlyList<Expr> items) =>
        Join("OR", items.Select(item => CompareRows("=", row, Fields(item))));

    // DuckDB compares structs, in which nulls are equal.
    private Value CompareRows(string comparison, List<Value> left, List<Value> right)
    {
        if (left.Count != right.Count || left.Count == 0) throw Errors.Invalid("The rows to compare have different numbers of columns.");
        _context.Differs("Rows that contain nulls compare as null");
        var last = left.Count - 1;
        if (last == 0) return Pair(comparison, 0);
        var all = Enumerable.Range(0, left.Count);
        return comparison switch
        {
            "=" or "IS NOT DISTINCT FROM" => Join("AND", all.Select(i => Pair(comparison, i))),
            "<>" or "IS DISTINCT FROM" => Join("OR", all.Select(i => Pair(comparison, i))),
            "<" or "<=" or ">" or ">=" => all.Reverse().Skip(1).Aggregate(
                Pair(comparison, last), (rest, i) => Join("OR", [Pair(comparison[..1], i), Join("AND", [Pair("=", i), rest])])),
            _ => throw Errors.Unsupported($"The operator {comparison} on rows", "Compare each column."),
        };

        Value Pair(string name, int index)
        {
            var pair = Operators.Apply(name, [left[index], right[index]], _context);
            _context.Count(pair.Sql);
            return pair;
        }
    }

    // Without a subquery, which DuckDB cannot run in the condition of an outer join.
    private Value Compare(ArrayComparison comparison)
    {
        var operand = expressions.Translate(comparison.Operand);
        var array = _context.Casts.Resolve(expressions.Translate(comparison.Array), SqlType.ArrayOf(operand.Type));
        operand = _context.Casts.Resolve(operand, array.Type.Element ?? SqlType.Unresolved);
        var isIn = comparison is { Operator: "=", IsAll: false } or { Operator: "<>", IsAll: true };
        var any = array.Elements switch
        {
            [] => Value.Bool("false"),
            { } elements when isIn => AlignedIn(operand, elements),
            { } elements => Value.Bool(Let([operand, .. elements], x => Join("OR", x.Skip(1).Select(element => Test(x[0], element))).Sql)),
            null => AnyElement(),
        };
        return comparison.IsAll ? Not(any) : any;

        Value Test(Value left, Value element)
        {
            var test = Operators.Apply(comparison.Operator, [left, element], _context);
            return comparison.IsAll ? Not(test) : test;
        }

        Value AnyElement()
        {
            _context.Differs("ANY and ALL of a null array are null");
            var tests = Bind([operand, array], x => Map(x[1], element => Test(x[0], element)).Sql);
            return Value.Bool(Let(new Value(tests, SqlType.ArrayOf(SqlType.Bool)), x =>
                $"CASE WHEN list_contains({x}, true) THEN true WHEN list_count({x}) = len({x}) THEN false END"));
        }
    }
}
