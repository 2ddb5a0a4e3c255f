using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>A guarded store that has grants.</summary>
internal interface IGrantingStore : IGuardedStore
{
    DataAccess Access { get; }
}

/// <summary>A privilege of a user or a group, or an ownership.</summary>
/// <param name="Type"><c>table</c> (views too), <c>schema</c>, <c>model</c> or <c>connection</c>.</param>
/// <param name="Name">The object's name.</param>
/// <param name="Grantee">Such as <c>user:anna</c>, <c>group:hr</c> or <c>public</c>.</param>
/// <param name="Privilege"><c>SELECT</c>, <c>MODIFY</c>, <c>ALL</c> or <c>OWNER</c>.</param>
/// <param name="Grantor">Who granted it; absent for an owner, and for an object that is open because it has no grants.</param>
/// <param name="Opens">The closed sources whose data the grantee may read in this object.</param>
internal sealed record GrantView(string Type, string Name, string Grantee, string Privilege, string? Grantor, IReadOnlyList<string> Opens)
{
    /// <summary>Why it does not let the grantee read the object; absent if it does.</summary>
    public string? Warning { get; init; }

    /// <summary>The item of <see cref="Opens"/> for all that a user owns, now or later.</summary>
    public static string DataOf(string owner) => $"data of {owner}";
}

/// <summary>
/// What the user of the <see cref="AccessContext"/> may do. Subjects are named as in <see cref="DataUse"/>. This base class allows
/// everything, for a store without governance.
/// </summary>
internal class DataAccess
{
    /// <summary>The rule of a <see cref="DataPolicyException"/> for a missing privilege.</summary>
    public const string Rule = "access/grant";

    public static DataAccess Unrestricted { get; } = new();

    /// <summary>The rules that a store enforces.</summary>
    public static DataAccess Of(IObjectStore store) => (IGuardedStore.Of(store) as IGrantingStore)?.Access ?? Unrestricted;

    /// <summary>The rights as a transaction sees them, with its staged tables and grants.</summary>
    public virtual DataAccess In(OpenTransaction? transaction) => this;

    /// <summary>Whether the user may read a subject.</summary>
    public async Task<bool> AllowsAsync(string subject, CancellationToken ct) => (await FilterAsync([subject], one => one, ct)).Count > 0;

    /// <summary>The user with all their groups; null for the app.</summary>
    public virtual Task<Identity?> IdentifyAsync(CancellationToken ct) => AccessContext.FindUserAsync(ct);

    /// <summary>The owner of a subject, which is its creator unless that has been changed; null for none.</summary>
    public virtual Task<string?> OwnerOfAsync(string subject, string? creator, CancellationToken ct) => Task.FromResult(creator);

    /// <summary>Whether anything could be denied to the user.</summary>
    public virtual Task<bool> RestrictsAsync(CancellationToken ct) => Task.FromResult(false);

    /// <summary>Whether the app has grants, and they apply to the user.</summary>
    public virtual Task<bool> GrantsApplyAsync(CancellationToken ct) => Task.FromResult(false);

    /// <summary>Whether the user may see another's schedule or subscription.</summary>
    public virtual Task<bool> MaySeeSpecAsync(DataUse use, CancellationToken ct) => Task.FromResult(true);

    /// <summary>The items that the user may read, in their order.</summary>
    public virtual Task<List<T>> FilterAsync<T>(IEnumerable<T> items, Func<T, string> subjectOf, CancellationToken ct) =>
        Task.FromResult(items.ToList());

    /// <summary>Checks that the user has a privilege.</summary>
    public virtual Task EnsureAsync(string subject, Privilege privilege, CancellationToken ct) => Task.CompletedTask;

    /// <summary>Admits a query or a job. Returns why it is denied; null if it is allowed.</summary>
    public virtual Task<string?> AdmitAsync(DataUse use, CancellationToken ct) => Task.FromResult<string?>(null);

    /// <summary>Checks that the user may open or write a file of a subject.</summary>
    public virtual ValueTask EnsureFileAsync(string subject, Privilege privilege, CancellationToken ct) => ValueTask.CompletedTask;

    /// <summary>Checks the user's right to a version that was opened, and to its sources, which the latest need not have.</summary>
    /// <param name="version">The version.</param>
    /// <param name="succession">Null unless time travel has asked for an earlier one.</param>
    /// <param name="ct">Cancels the work.</param>
    public virtual Task EnsureVersionAsync(DatasetSnapshot version, Succession? succession, CancellationToken ct) => Task.CompletedTask;

    /// <summary>From which time on the user may read the versions of a table; the default for all of them.</summary>
    public virtual Task<DateTimeOffset> ReadableSinceAsync(string subject, CancellationToken ct) =>
        Task.FromResult<DateTimeOffset>(default);

    /// <summary>Checks that the user may replace, rename or drop a subject, which takes ALL once it is closed.</summary>
    public virtual Task EnsureMayAlterAsync(string subject, CancellationToken ct) => Task.CompletedTask;

    /// <summary>Checks that the user may give a free name to a table or a view, whose grants replace any that the name has.</summary>
    public virtual Task EnsureMayTakeNameAsync(string subject, CancellationToken ct) => Task.CompletedTask;

    /// <summary>Whether the user has ALL on a subject, be it open or closed.</summary>
    /// <param name="subject">The subject.</param>
    /// <param name="ct">Cancels the work.</param>
    /// <param name="creator">For a name that is free, the owner of what is to get it.</param>
    public virtual async Task<bool> ManagesAsync(string subject, CancellationToken ct, string? creator = null) =>
        await AccessContext.FindUserAsync(ct) is not { IsOperator: false };

    /// <summary>Checks that the user may change a job, a schedule or a subscription.</summary>
    public virtual Task EnsureOwnsAsync(string what, string? owner, CancellationToken ct) => Task.CompletedTask;

    /// <summary>The subjects that are automatic copies of local files, of all users.</summary>
    public virtual Task<HashSet<string>> CopiesAsync(CancellationToken ct) => Task.FromResult<HashSet<string>>([]);

    /// <summary>Whether a subject, or its schema, has had a grant.</summary>
    public virtual Task<bool> IsClosedAsync(string subject, CancellationToken ct) => Task.FromResult(false);

    /// <summary>Comes before some datasets change in a way that may change who can read them.</summary>
    public virtual Task<AccessReview> BeginReviewAsync(IReadOnlyList<string> names, CancellationToken ct) =>
        Task.FromResult(AccessReview.None);

    /// <summary>Comes before a table or a model is deleted, so that what was derived from it stays as closed as its sources.</summary>
    public virtual Task BeforeDeleteAsync(string subject, CancellationToken ct) => Task.CompletedTask;

    /// <summary>Comes before a table or a view gets a new name, so that its grants follow it. Returns warnings.</summary>
    public virtual Task<IReadOnlyList<string>> BeforeRenameAsync(string dataset, string newName, CancellationToken ct) =>
        Task.FromResult<IReadOnlyList<string>>([]);

    /// <summary>The users and groups that have grants on a name; null if it is open to all.</summary>
    public virtual Task<IReadOnlyList<string>?> GranteesOfAsync(string dataset, CancellationToken ct) =>
        Task.FromResult<IReadOnlyList<string>?>(null);

    /// <summary>Comes before a closed table gets its name back, and revokes the grants of all but its grantees. Returns warnings.</summary>
    public virtual Task<IReadOnlyList<string>> BeforeUndropAsync(string dataset, IReadOnlyList<string> grantees, CancellationToken ct) =>
        Task.FromResult<IReadOnlyList<string>>([]);

    /// <summary>Comes after an object was written or deleted, so that nothing stays cached that was read from it.</summary>
    public virtual void AfterChange(string container, string path)
    {
    }

    /// <summary>Comes before a user is removed, so that the next one of that name inherits no grants.</summary>
    public virtual Task BeforeRemoveUserAsync(string user, CancellationToken ct) => Task.CompletedTask;

    /// <summary>Checks a statement, and returns what its user should know.</summary>
    public virtual Task<IReadOnlyList<string>> CheckAsync(AccessStatement statement, CancellationToken ct) => throw Unsupported();

    /// <summary>Runs a statement, once for an id, and returns the same.</summary>
    public virtual Task<IReadOnlyList<string>> RunAsync(AccessStatement statement, string id, CancellationToken ct) => throw Unsupported();

    /// <summary>The same for only that part of it which takes rights away: a REVOKE, or the closing of its object by a GRANT.</summary>
    public virtual Task<IReadOnlyList<string>> RestrictAsync(AccessStatement statement, string id, CancellationToken ct) =>
        throw Unsupported();

    /// <summary>The grants on objects on which the user has a privilege.</summary>
    public virtual Task<IReadOnlyList<GrantView>> ShowAsync(ShowGrants show, CancellationToken ct) => throw Unsupported();

    private static StorageException Unsupported() => new("This app has no grants: it does not call AddGovernance.");
}
