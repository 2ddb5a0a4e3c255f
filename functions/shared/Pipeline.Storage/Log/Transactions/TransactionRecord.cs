using System.Text.Json.Serialization;

namespace Pipeline.Storage;

/// <summary>How far a transaction has come. A conditional write of its record makes each step.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<TransactionState>))]
internal enum TransactionState
{
    /// <summary>Its statements stage their commits.</summary>
    Open,

    /// <summary>It locks its tables, or writes the commit of its only one.</summary>
    Committing,

    /// <summary>It has locked all its tables. Whoever finds one of them still locked publishes its commit.</summary>
    Committed,

    /// <summary>None of its commits will be published.</summary>
    Aborted,
}

/// <summary>A table that a transaction has changed.</summary>
/// <param name="Name">Its dataset.</param>
/// <param name="Id">Its Delta id.</param>
/// <param name="Version">The version that the staged commits follow.</param>
/// <param name="Pseudonyms">The ETag of its pseudonym settings; null without any.</param>
internal sealed record StagedTable(string Name, string Id, long Version, string? Pseudonyms)
{
    /// <summary>Whether the name had no table, so that the version is a reservation.</summary>
    public bool IsReserved { get; init; }

    /// <summary>Whether a rename has copied settings to the name, which a rollback must delete.</summary>
    public bool HasCopiedSettings { get; init; }

    /// <summary>The ETag of the view that had a reserved name; null for none.</summary>
    public string? View { get; init; }
}

/// <summary>What a staged commit does to its name.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<StagedEffect>))]
internal enum StagedEffect
{
    /// <summary>The name keeps its table.</summary>
    Changes,
    Drops,
    CreatesTable,
    CreatesView,
}

/// <summary>The first name that a renamed table or view has had in a transaction.</summary>
/// <param name="Name">The name.</param>
/// <param name="IsCommitted">Whether it had that name before the transaction.</param>
internal sealed record RenameOrigin(string Name, bool IsCommitted);

/// <summary>A Delta commit that only its transaction sees.</summary>
/// <param name="Table">Its dataset.</param>
/// <param name="Job">The job that has made it, or the transaction's id for the history that its COMMIT adds.</param>
/// <param name="File">The name of its file.</param>
internal sealed record StagedCommit(string Table, string Job, string File)
{
    public StagedEffect Effect { get; init; }

    /// <summary>Whether no other commit has the files that it adds. In version 1.4, writers shared the files that they converted.</summary>
    public bool OwnsFiles { get; init; }

    /// <summary>Null unless what it creates has had another name.</summary>
    public RenameOrigin? Origin { get; init; }
}

/// <summary>How many commits, statements about grants and schemas, and temporary tables a transaction had at a SAVEPOINT.</summary>
internal sealed record StoredSavepoint(string Name, int Commits, int Grants, int Schemas = 0, int Temporaries = 0);

/// <summary>A transaction as it is stored. Its commits may quote values, so they are in their tables' folders instead.</summary>
/// <param name="Id">Its id.</param>
/// <param name="Owner">The only user who may use it.</param>
internal sealed record TransactionRecord(string Id, string? Owner)
{
    /// <summary>The folder of a table's staged commits.</summary>
    public const string Folder = "_staged";

    public TransactionState State { get; init; }

    /// <summary>The job of its latest statement. No other job may stage a commit, so a late attempt cannot repeat an undone one.</summary>
    public string? RunningJob { get; init; }

    public IReadOnlyList<StagedTable> Tables { get; init; } = [];

    /// <summary>The commits of all tables, in their order.</summary>
    public IReadOnlyList<StagedCommit> Commits { get; init; } = [];

    /// <summary>The tables that nobody else may change until its COMMIT.</summary>
    public IReadOnlyList<ReadVersion> Reads { get; init; } = [];

    /// <summary>Its savepoints, oldest first. Of several with one name, the latest counts.</summary>
    public IReadOnlyList<StoredSavepoint> SavepointStack
    {
        get => field ?? [.. Savepoints.OrderBy(one => one.Value).Select(one => new StoredSavepoint(one.Key, one.Value, Grants: 0))];
        init;
    }

    /// <summary>In a record of version 1.4, how many commits it had at each savepoint.</summary>
    public IReadOnlyDictionary<string, int> Savepoints { get; init; } = new Dictionary<string, int>();

    /// <summary>Its statements about grants, in their order.</summary>
    public IReadOnlyList<StagedGrant> Grants { get; init; } = [];

    /// <summary>Its changes of schemas, in their order.</summary>
    public IReadOnlyList<StagedSchema> Schemas { get; init; } = [];

    /// <summary>The temporary tables that it has created at once, and that a rollback deletes.</summary>
    public IReadOnlyList<string> Temporaries { get; init; } = [];

    /// <summary>Whether its isolation level adds all that it reads to <see cref="Reads"/>.</summary>
    public bool LocksReads { get; init; }

    public bool IsReadOnly { get; init; }

    /// <summary>In a script, the latest step that has started. A late attempt of an earlier one must not run.</summary>
    public int Step { get; init; }

    /// <summary>In a script, the latest step whose SAVEPOINT, ROLLBACK TO or the like has had its effect; null for none.</summary>
    public int? ControlledStep { get; init; }

    public DateTimeOffset UpdatedAt { get; init; }

    /// <summary>Tells a writer whose answer was lost that the stored record is its own.</summary>
    public Guid Revision { get; init; }

    /// <summary>That of the stored record; null for a new one.</summary>
    [JsonIgnore]
    public string? ETag { get; init; }

    /// <summary>Null if it has not changed that table.</summary>
    public StagedTable? Find(string table) => Tables.FirstOrDefault(own => own.Name == table);

    public List<StagedCommit> CommitsOf(string table) => [.. Commits.Where(commit => commit.Table == table)];

    /// <summary>The last commit that creates or drops what has a name; null for none.</summary>
    public StagedCommit? DefinitionOf(string name) =>
        Commits.LastOrDefault(commit => commit.Table == name && commit.Effect != StagedEffect.Changes);

    /// <summary>Where that which has a name now comes from.</summary>
    public RenameOrigin OriginOf(string name) => DefinitionOf(name)?.Origin ?? new(name, IsCommitted: DefinitionOf(name) is null);

    public StoredSavepoint SavepointOf(string name) => new(name, Commits.Count, Grants.Count, Schemas.Count, Temporaries.Count);

    /// <summary>Whether it has staged anything.</summary>
    public bool HasChanges() => Tables.Count + Grants.Count + Schemas.Count > 0;

    /// <summary>Whether one new version of one table is all that it publishes, so that it needs no locks.</summary>
    public bool IsOneCommit() => Tables is [{ IsReserved: false } only] && DefinitionOf(only.Name)?.Effect != StagedEffect.CreatesView
        && Grants.Count + Schemas.Count == 0 && Reads.All(read => read.Name == only.Name);

    public string PathOf(StagedCommit commit) => $"{commit.Table}/{Folder}/{Id}/{commit.File}.json";
}
