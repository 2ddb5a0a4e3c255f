using System.Globalization;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Serialization;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>A command job with its inputs pinned to their versions.</summary>
/// <param name="Spec">The spec.</param>
/// <param name="Shared">The files that every task gets.</param>
/// <param name="Tasks">The tasks; a gang has one.</param>
/// <param name="Columns">For each table, the columns of its files.</param>
internal sealed record CommandPlan(
    CommandSpec Spec, IReadOnlyList<InputFile> Shared, IReadOnlyList<CommandTask> Tasks,
    IReadOnlyDictionary<string, IReadOnlyList<ColumnSchema>> Columns)
{
    /// <summary>The numbers of the tasks that no earlier job has completed.</summary>
    public IReadOnlyList<int> Pending { get; init; } = [];

    /// <summary>A hash of all that the tasks have in common.</summary>
    public string Key { get; init; } = "";

    /// <summary>The size and time of an installed program, as the instance that planned the job has it.</summary>
    public string? ProgramVersion { get; init; }

    /// <summary>The datasets and models that its outputs are made from; null in a plan of version 1.2.</summary>
    public IReadOnlyList<string>? Sources { get; init; }

    /// <summary>The result whose files its tasks share; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DistributedResult? Result { get; init; }

    /// <summary>The lineage of that result, and of those that its earlier steps have read; null in a plan of version 1.3.</summary>
    public IReadOnlyList<DataSource>? ResultSources { get; init; }

    /// <summary>The types with which text files for the output dataset are read; null in a plan of version 1.5.</summary>
    public IReadOnlyDictionary<string, KnownType?>? OutputColumns { get; init; }

    /// <summary>Whether the programs run on the runners of pools.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsOnPool { get; init; }

    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>The shared files that are not part of <see cref="Key"/>, by path.</summary>
    [JsonIgnore]
    public IReadOnlyDictionary<string, InputFile> Implicit =>
        field ??= Shared.Where(file => file is { IsImplicit: true, IsFolder: false }).ToDictionary(file => file.Path);

    /// <summary>How many tasks may fail.</summary>
    public int MaxFailures()
    {
        // The fraction counts as it was written: the double nearest to 0.3 is less than 0.3, and so is its cast to decimal.
        var written = Spec.ToleratedFailures.ToString(CultureInfo.InvariantCulture);
        return (int)Math.Floor(decimal.Parse(written, NumberStyles.Float, CultureInfo.InvariantCulture) * Tasks.Count);
    }

    /// <summary>A hash of all that a task's outcome depends on.</summary>
    public string KeyOf(int task) => Hash(new
    {
        Key,
        Files = Tasks[task].Files.Select(file => file.Identity),
        Values = Spec.Command.Append(Spec.Stdout ?? "").Select(text => Fill(text, task)),
    });

    /// <summary>An argument or a path with a task's values.</summary>
    public string Fill(string text, int task) => Placeholders.Fill(text, name => name == "task"
        ? task.ToString(CultureInfo.InvariantCulture)
        : Tasks[task].Values.GetValueOrDefault(name) ?? Spec.Parameters.GetValueOrDefault(name));

    /// <summary>A glob that matches what a path with placeholders is for any task.</summary>
    public string Widen(string glob) => Placeholders.Fill(glob, name =>
        name == "task" || (Tasks is [var first, ..] && first.Values.ContainsKey(name))
            ? Placeholders.WildcardOf(name)
            : Spec.Parameters.GetValueOrDefault(name));

    /// <summary>A text with the job's parameters alone.</summary>
    public static string Fill(string text, CommandSpec spec) => Placeholders.Fill(text, spec.Parameters.GetValueOrDefault);

    public static string Hash<T>(T value) =>
        Convert.ToHexStringLower(SHA256.HashData(JsonSerializer.SerializeToUtf8Bytes(value, StoredJson.Options)))[..32];
}

/// <summary>One run of the program.</summary>
/// <param name="Input">Its file, partition and values, for people; empty if it has none.</param>
/// <param name="Values">What replaces its placeholders.</param>
/// <param name="Files">The files that it alone gets.</param>
internal sealed record CommandTask(string Input, IReadOnlyDictionary<string, string> Values, IReadOnlyList<InputFile> Files);
