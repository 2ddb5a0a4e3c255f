using System.Text.Json;
using Pipeline.Uploads;

namespace Pipeline.Embedded.Cli;

internal sealed partial class PipelineClient
{
    /// <summary>The pseudonymised columns of a dataset; none where it has real values.</summary>
    public async Task<PseudonymsView> GetPseudonymsAsync(string dataset, CancellationToken cancellationToken)
    {
        try
        {
            return await SendAsync(HttpMethod.Get, $"{DatasetPath(dataset)}/pseudonyms", null, CliJson.Default.PseudonymsView, cancellationToken);
        }
        catch (CliException e) when (e.Fault.ExitCode == ExitCode.NotFound)
        {
            return new PseudonymsView([]);
        }
    }

    /// <summary>Says which columns of a dataset are pseudonymised, and waits until all its rows are.</summary>
    public async Task<PseudonymsView> SetPseudonymsAsync(string dataset, IReadOnlyList<string> columns, CancellationToken cancellationToken)
    {
        var body = JsonSerializer.SerializeToUtf8Bytes(new PseudonymsView(columns), CliJson.Default.PseudonymsView);
        while (true)
        {
            var view = await SendAsync(HttpMethod.Put, $"{DatasetPath(dataset)}/pseudonyms", Json(body), CliJson.Default.PseudonymsView, cancellationToken);
            if (view.Remaining is null or 0) return view;
        }
    }

    /// <summary>Remaps the pseudonyms that a table has copied.</summary>
    public async Task RemapPseudonymsAsync(string dataset, CancellationToken cancellationToken)
    {
        var path = $"{DatasetPath(dataset)}/pseudonyms/remap";
        PseudonymsView view;
        do view = await SendAsync(HttpMethod.Post, path, null, CliJson.Default.PseudonymsView, cancellationToken);
        while (view.Remaining > 0);
    }

    /// <summary>The current key, and the tables that have pseudonyms of earlier ones.</summary>
    public Task<PseudonymGeneration> GetPseudonymKeyAsync(CancellationToken cancellationToken) =>
        SendAsync(HttpMethod.Get, "api/pseudonyms", null, CliJson.Default.PseudonymGeneration, cancellationToken);

    /// <summary>The pseudonym of a value.</summary>
    public Task<PseudonymView> FindPseudonymAsync(string value, CancellationToken cancellationToken) =>
        SendAsync(HttpMethod.Post, "api/pseudonyms", ValueBody(value), CliJson.Default.PseudonymView, cancellationToken);

    /// <summary>Deletes the key of a value.</summary>
    public Task ForgetPseudonymAsync(string value, CancellationToken cancellationToken) =>
        SendAsync(HttpMethod.Post, "api/pseudonyms/forget", ValueBody(value), cancellationToken);

    /// <summary>Replaces the key of all pseudonyms.</summary>
    public async Task<PseudonymGeneration> RotatePseudonymsAsync(CancellationToken cancellationToken)
    {
        var last = await GetPseudonymKeyAsync(cancellationToken);
        var next = JsonSerializer.SerializeToUtf8Bytes(new PseudonymGeneration(last.Generation + 1), CliJson.Default.PseudonymGeneration);
        return await SendAsync(HttpMethod.Post, "api/pseudonyms/rotate", Json(next), CliJson.Default.PseudonymGeneration, cancellationToken);
    }

    private static HttpContent ValueBody(string value) => Json(JsonSerializer.SerializeToUtf8Bytes(new PseudonymValue(value), CliJson.Default.PseudonymValue));
}
