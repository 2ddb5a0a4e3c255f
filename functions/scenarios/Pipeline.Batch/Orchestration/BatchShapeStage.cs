using System.Text.Json.Serialization;

namespace Pipeline.Batch;

/// <summary>How many tasks a stage has.</summary>
/// <param name="Name">The stage's name.</param>
/// <param name="Tasks">Its tasks, merges aside.</param>
/// <param name="Merges">Whether its states can be merged.</param>
/// <param name="Reduces">Whether the number of its tasks follows from what the stages before it leave, as where they share out partitions.</param>
/// <param name="Deals">Whether its tasks deal a table out into partitions.</param>
public sealed record BatchShapeStage(string Name, int Tasks, bool Merges, bool Reduces = false, bool Deals = false)
{
    /// <summary>How many states one merge task, or a later stage, reads at most, unless the job asks for more tasks.</summary>
    public const int UsualFanIn = 32;

    /// <summary>How many it reads here.</summary>
    public int FanIn { get; init; } = UsualFanIn;

    /// <summary>The numbers of the stages that must end before it starts; null for the one before it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<int>? DependsOn { get; init; }

    /// <summary>How many tasks start before its <see cref="StageBundles"/> are known; 0 if it never has any.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal int Probes { get; init; }

    /// <inheritdoc cref="Sql.ScanBlock.EnoughRows"/>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal long? EnoughRows { get; init; }

    /// <summary>Whether its tasks read the <see cref="PlanOutline"/>.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool ReadsOutline { get; init; }

    /// <summary>What people call the second level of the shuffles that a stage reads.</summary>
    internal static string RelayName(string stage) => $"{stage} repartition";

    /// <summary>Whether enough tasks follow the probes to give each core a bundle.</summary>
    internal bool MayBundle => Probes > 0 && Tasks >= 2 * Probes;

    /// <summary>How many levels it has; 0: as many as its states need.</summary>
    [JsonIgnore]
    public int Depth { get; private init; }

    /// <summary>The number of states at each level: the tasks' own, then what each level of merges leaves.</summary>
    public IReadOnlyList<int> Levels()
    {
        var levels = new List<int> { Tasks };
        while (Merges && (Depth == 0 ? levels[^1] > FanIn : levels.Count < Depth))
            levels.Add((levels[^1] + FanIn - 1) / FanIn);
        return levels;
    }

    /// <summary>The same stage with another number of tasks, and the levels that it was planned with.</summary>
    public BatchShapeStage With(int tasks) => this with { Tasks = tasks, Depth = Levels().Count };
}
