using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>The HTTP API of pseudonyms: which columns of a dataset have them, and what is done with the keys.</summary>
public sealed class PseudonymFunctions(DatasetPseudonyms pseudonyms, PseudonymRewriter rewriter, PseudonymKeys keys, ImportReceipts receipts)
{
    private const int MaxBytes = 64 * 1024;

    // Well within what any host gives a request.
    private static readonly TimeSpan s_most = TimeSpan.FromMinutes(1);

    /// <summary>Shows which columns of a dataset are pseudonymised.</summary>
    [Function("GetDatasetPseudonyms")]
    [RequiresRole(Role.Reader)]
    [Answers(200, typeof(PseudonymsView))]
    [MayFail(ProblemTypes.InvalidRequest)]
    public async Task<IActionResult> GetAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/datasets/{name}/pseudonyms")] HttpRequest request,
        string name,
        CancellationToken cancellationToken) =>
            await pseudonyms.FindAsync(name, cancellationToken) is { Columns: { Count: > 0 } columns } ? Responses.Ok(new PseudonymsView(columns))
                : throw new NotFoundException($"The dataset '{name}' is not pseudonymised: its rows contain real values.");

    /// <summary>Sets the pseudonymised columns of a dataset: <c>{"columns": ["email"]}</c>. Existing rows are rewritten; if <c>remaining</c> is not 0, repeat the
    /// request to continue. An empty list turns pseudonymisation off for new rows.</summary>
    [Function("PutDatasetPseudonyms")]
    [RequiresRole(Role.Operator)]
    [Takes(typeof(PseudonymsView))]
    [Answers(200, typeof(PseudonymsView))]
    [MayFail(ProblemTypes.StorageFull, ProblemTypes.Policy)]
    public async Task<IActionResult> PutAsync(
        [HttpTrigger(AuthorizationLevel.Function, "put", Route = "api/datasets/{name}/pseudonyms")] HttpRequest request,
        string name,
        CancellationToken cancellationToken)
    {
        var columns = await ReadAsync(request, reader =>
        {
            if (!reader.Has("columns")) reader.Fault("columns", "List the columns, such as [\"email\"]; [] turns pseudonymisation off.");
            return reader.Texts("columns", about: "The columns to pseudonymise.");
        }, cancellationToken);
        var known = (await pseudonyms.FindAsync(name, cancellationToken)).Columns;
        if (!known.ToHashSet(StringComparer.OrdinalIgnoreCase).SetEquals(columns))
            await rewriter.SetAsync(name, [.. columns.Distinct(StringComparer.OrdinalIgnoreCase)], cancellationToken);
        var remaining = await rewriter.RewriteAsync(name, s_most, cancellationToken);
        // Imported files stay beside a table, with all their values.
        if (columns.Count > 0) await receipts.RemoveOriginalsAsync(name, cancellationToken);
        return Responses.Ok(new PseudonymsView((await pseudonyms.FindAsync(name, cancellationToken)).Columns, remaining));
    }

    /// <summary>Remaps a table that has copied pseudonyms to the current key. If <c>remaining</c> is not 0, repeat the request.</summary>
    [Function("RemapPseudonyms")]
    [RequiresRole(Role.Operator)]
    [Answers(200, typeof(PseudonymsView))]
    [MayFail(ProblemTypes.InvalidRequest, ProblemTypes.StorageFull, ProblemTypes.Policy)]
    public async Task<IActionResult> RemapAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "api/datasets/{name}/pseudonyms/remap")] HttpRequest request,
        string name,
        CancellationToken cancellationToken)
    {
        var columns = (await pseudonyms.FindAsync(name, cancellationToken)).Columns;
        return Responses.Ok(new PseudonymsView(columns, await rewriter.Copies.RemapAsync(name, s_most, cancellationToken)));
    }

    /// <summary>Looks up a value's pseudonym: <c>{"value": "anna@example.org"}</c>. The audit log records the caller but not the value.</summary>
    [Function("FindPseudonym")]
    [RequiresRole(Role.Operator)]
    [Audited("pseudonym")]
    [Takes(typeof(PseudonymValue))]
    [Answers(200, typeof(PseudonymView))]
    public async Task<IActionResult> FindAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "api/pseudonyms")] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var value = await ReadValueAsync(request, cancellationToken);
        return Responses.Ok(new PseudonymView((await keys.GetAsync(cancellationToken)).Of(value)));
    }

    /// <summary>Deletes a value's key, so its pseudonym can no longer be linked to it. New rows with the value get a new pseudonym.</summary>
    [Function("ForgetPseudonym")]
    [RequiresRole(Role.Operator)]
    [Takes(typeof(PseudonymValue))]
    [Answers(204)]
    [MayFail(ProblemTypes.StorageFull)]
    public async Task<IActionResult> ForgetAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "api/pseudonyms/forget")] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var value = await ReadValueAsync(request, cancellationToken);
        if (PseudonymText.Is(value))
            throw new SpecException("/value",
                "This is a pseudonym. Keys belong to real values: specify the real value.", ProblemTypes.InvalidRequest);
        await keys.ChangeAsync(ring => ring.Forget(value), cancellationToken);
        return new NoContentResult();
    }

    /// <summary>Shows the current key generation and the pseudonymised datasets.</summary>
    [Function("GetPseudonyms")]
    [RequiresRole(Role.Operator)]
    [Answers(200, typeof(PseudonymGeneration))]
    public async Task<IActionResult> ShowAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/pseudonyms")] HttpRequest request,
        CancellationToken cancellationToken) =>
            Responses.Ok(await DescribeAsync((await keys.GetAsync(cancellationToken)).Last, cancellationToken));

    /// <summary>Rotates the master key to the next generation, <c>{"generation": 2}</c>, which changes all pseudonyms. New rows get the new ones; PUT
    /// /api/datasets/{name}/pseudonyms converts each dataset listed in the response. Repeating a generation has no effect.</summary>
    [Function("RotatePseudonyms")]
    [RequiresRole(Role.Operator)]
    [Takes(typeof(PseudonymGeneration))]
    [Answers(200, typeof(PseudonymGeneration))]
    [MayFail(ProblemTypes.Conflict, ProblemTypes.StorageFull)]
    public async Task<IActionResult> RotateAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "api/pseudonyms/rotate")] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var wanted = (int)(await ReadAsync(request, reader => reader.Integer("generation", 2, 9_999, required: true, about: "The new key generation: the current one plus 1."), cancellationToken))!;
        if ((await keys.GetAsync(cancellationToken)).Last != wanted)
        {
            await keys.ChangeAsync(ring =>
            {
                if (ring.Last == wanted - 1) ring.Rotate();
                return ring.Last == wanted ? 0 : throw new ConflictException($"The current key generation is {ring.Last}, so the next one must be {ring.Last + 1}.");
            }, cancellationToken);
        }

        return Responses.Ok(await DescribeAsync(wanted, cancellationToken));
    }

    private async Task<PseudonymGeneration> DescribeAsync(int generation, CancellationToken cancellationToken) =>
        new(generation, await pseudonyms.ListAsync(cancellationToken))
        {
            OutdatedCopies = await rewriter.Copies.FindOutdatedAsync(generation, cancellationToken),
        };

    private static async Task<string> ReadValueAsync(HttpRequest request, CancellationToken cancellationToken) =>
        PseudonymText.OfText((await ReadAsync(request,
            reader => reader.Text("value", required: true, maxLength: 10_000, about: "The value, as a string."), cancellationToken))!);

    private static async Task<T> ReadAsync<T>(HttpRequest request, Func<SpecReader, T> read, CancellationToken cancellationToken)
    {
        var faults = new List<SpecFault>();
        var reader = SpecReader.Open(SpecJson.Parse(await Responses.ReadBodyAsync(request, MaxBytes, cancellationToken), MaxBytes), faults);
        var found = read(reader);
        reader.End();
        return faults.Count == 0 ? found : throw new SpecException(faults);
    }
}

/// <summary>The pseudonymised columns of a dataset.</summary>
/// <param name="Columns">Their names.</param>
/// <param name="Remaining">The number of files still to be rewritten.</param>
internal sealed record PseudonymsView(IReadOnlyList<string> Columns, int? Remaining = null);

/// <summary>A value whose pseudonym is looked up or whose key is deleted.</summary>
/// <param name="Value">The value, as a string.</param>
internal sealed record PseudonymValue(string Value);

/// <summary>The pseudonym of a value.</summary>
/// <param name="Pseudonym">The pseudonym.</param>
internal sealed record PseudonymView(string Pseudonym);

/// <summary>The current master key.</summary>
/// <param name="Generation">Its generation, which appears in the prefix of its pseudonyms: <c>psn2-</c>.</param>
/// <param name="Datasets">The pseudonymised datasets.</param>
internal sealed record PseudonymGeneration(int Generation, IReadOnlyList<string>? Datasets = null)
{
    /// <summary>By dataset, the columns that are not pseudonymised themselves but hold pseudonyms of an earlier generation.</summary>
    public IReadOnlyDictionary<string, IReadOnlyList<string>>? OutdatedCopies { get; init; }
}
