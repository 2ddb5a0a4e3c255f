using System.Text.RegularExpressions;
using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>Prepares the specs of streams whose events update and delete rows, and rejects what could not be computed correctly.</summary>
internal static class ChangingSources
{
    /// <summary>
    /// The field that is true in a JSON record which deletes its key, as in Debezium's flattened events and in our sinks.
    /// </summary>
    public const string DeletedField = "__deleted";

    /// <summary>The spec with the hidden column that marks deletes, where its format or its primary key asks for one.</summary>
    public static StreamSpec Declare(StreamSpec spec, List<SpecFault> faults)
    {
        spec = spec with { Rules = spec.Rules with { Ttl = spec.State.Ttl is { } ttl ? Micros.Of(ttl) : null } };
        var joins = spec.Joins.Zip(spec.Sources.Skip(1), (joined, source) =>
        {
            var own = Declare(source, $"/join/{SpecReader.Escape(joined.Name)}", isJoined: true, faults);
            return joined with
            {
                Events = joined.Events with { Format = own.Format, Columns = own.Columns, Properties = own.Properties, Rules = own.Rules },
            };
        });
        return Declare(spec, "", spec.Joins.Count > 0, faults) with { Joins = [.. joins] };
    }

    private static StreamSpec Declare(StreamSpec spec, string at, bool isJoined, List<SpecFault> faults)
    {
        if (ViewHub.Is(spec.Hub)) return ViewRules.Declare(spec, at, faults);
        var hasKey = spec.Rules.PrimaryKey.Count > 0;
        if (hasKey && spec.Deduplicate is not null)
            faults.Add(new("/deduplicate", "Remove it: with a 'primaryKey', a repeated event only replaces its row."));
        if (spec.Format.IsDebezium && !hasKey
            && spec.Properties.Any(p => p.Value is not (EventProperties.PartitionKey or EventProperties.KafkaKey)))
            faults.Add(new($"{at}/properties", "A change event lacks the properties of the row's previous version. Set a 'primaryKey'."));

        if (spec.Format.IsDebezium)
        {
            var columns = spec.Columns.Select(c => c with { Path = [RowChanges.After, .. c.Path] });
            if (spec.Columns.Any(c => (RowChanges.ImageOf(c.Path, false) ?? RowChanges.ImageOf(c.Path, true)) is not null))
                faults.Add(new($"{at}/columns", "With the format debezium, paths start at the row: write $.amount, not $.after.amount."));
            if (isJoined && hasKey)
                columns = columns.Append(new StreamColumn(Retractions.ChangedAt, "TIMESTAMP", ["source", "ts_ms"]));
            return Retracting(spec with { Columns = [.. columns] }, ChangelogKind.Declared, isWrapped: false);
        }

        return !hasKey ? spec
            : spec.Format == StreamFormat.Json ? spec with { Columns = [.. spec.Columns, new(Retractions.Gone, "VARCHAR", [DeletedField])] }
            : spec with { Properties = [.. spec.Properties, new(Retractions.Gone, DeletedField)] };
    }

    /// <summary>The spec of a JSON stream whose column paths show that it reads Debezium's events; null for other streams.</summary>
    /// <param name="spec">The spec.</param>
    /// <param name="query">Its query over the events as they are.</param>
    public static StreamSpec? Imply(StreamSpec spec, StreamQuery query)
    {
        if (spec.Format != StreamFormat.Json || spec.Rules.HasDeletes) return null;
        foreach (var isWrapped in (bool[])[false, true])
        {
            var images = spec.Columns.ToLookup(c => RowChanges.ImageOf(c.Path, isWrapped));
            var envelope = images[null].Select(c => c.Name).Concat(spec.Properties.Select(p => p.Key));
            // What reads the previous row, or groups by the time or kind of a change, is about the changes themselves.
            var isOfRows = images.Contains(RowChanges.After) && !images.Contains(RowChanges.Before) && !query.HasHistory
                && spec.Joins.Count == 0;
            var hasWindowsOfRows = query.IsWindowed && query.TimeColumn != EventBatch.EnqueuedTimeColumn
                && !envelope.Any(name => Mentions($"{spec.Query} {spec.TimeExpression}", name));
            if (isOfRows && (query.IsTotal || (spec.Rules.Layout > StateLayout.Release10 && hasWindowsOfRows)))
                return Retracting(spec, ChangelogKind.Implied, isWrapped);
            if (isWrapped && (images.Contains(RowChanges.After) || images.Contains(RowChanges.Before)))
                return spec with { Format = spec.Format with { Rows = new RowChanges(spec, isWrapped) } };
        }

        return null;
    }

    /// <summary>Reports the fields that do not apply to a query.</summary>
    public static void Check(StreamSpec spec, StreamQuery query, List<SpecFault> faults)
    {
        if (spec.State.Ttl is not null && (!query.IsTotal || query.HasHistory))
            faults.Add(new(
                "/state/ttl", "A time to live applies to running totals and stored rows, not to windows, interval joins or OVER."));
        else if (spec.State.Ttl is not null && spec.Sources.Any(IsRetracting))
            faults.Add(
                new("/state/ttl", "A later change could retract a row that has expired. Use the format debezium with a 'primaryKey'."));

        var isByClock = query.Window?.Kind is StreamWindowKind.Tumbling or StreamWindowKind.Hopping or StreamWindowKind.Cumulating;
        if (spec.Rules.EmptyWindows && (!isByClock || query.GroupKeys.Count > 0))
        {
            faults.Add(
                new("/emptyWindows", "The query must group events by one tumble, hop or cumulate window and nothing else, as an empty "
                + "window has no keys. To count by key, use a column for each: count(*) FILTER (kind = 'x')."));
        }

        if (spec.Deduplicate is not null && query.Sources.Count > 1 && !query.HasHistory)
            faults.Add(new(
                "/deduplicate", "With several sources, use QUALIFY row_number() OVER (PARTITION BY … ORDER BY …) = 1 instead."));
        if (spec.Sources.Any(source => source.Format.IsDebezium && IsRetracting(source))
            && spec.State.WhenFull == FullStatePolicy.RejectNewKeys)
            faults.Add(
                new("/state/whenFull", "A later change could retract a row that was rejected. Use \"pause\", or set a 'primaryKey'."));
    }

    private static bool IsRetracting(StreamSpec source) => source.Rules.Retracts;

    private static StreamSpec Retracting(StreamSpec spec, ChangelogKind kind, bool isWrapped)
    {
        spec = spec with { Rules = spec.Rules with { Changelog = kind } };
        return spec with
        {
            Format = spec.Format with { Rows = new RowChanges(spec, isWrapped) },
            Columns = [.. spec.Columns, new StreamColumn(Retractions.Gone, "BOOLEAN", [RowChanges.Mark])],
            Deduplicate = spec.Deduplicate is { } deduplicate ? deduplicate with { By = [.. deduplicate.By, Retractions.Gone] } : null,
        };
    }

    private static bool Mentions(string sql, string name) =>
        Regex.IsMatch(sql, $@"(?<!\w){Regex.Escape(name)}(?!\w)", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant);
}
