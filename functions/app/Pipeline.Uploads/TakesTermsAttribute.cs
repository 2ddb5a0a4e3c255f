using Microsoft.AspNetCore.Http;
using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>Marks a function that takes the <see cref="UploadTerms"/>. A client sends them with each file, and to complete.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class TakesTermsAttribute : Attribute, IQueryParameters
{
    /// <inheritdoc/>
    public IReadOnlyList<QueryAttribute> Parameters { get; } =
    [
        new("folder", "Identifies where the files come from: 409 if the dataset has other content under one's path from elsewhere."),
        new("append", "1: keeps the rows of an earlier file with this path; the file gets the upload's id into its name.", 0, 1, 0),
        new("overwriteRows", "1: the files replace the rows of earlier files with their paths, whatever their folder or content.", 0, 1, 0),
        new("exactPaths", "1: a file corrects none that has its name in a folder above or below it.", 0, 1, 0),
        new("allowDuplicates", "1: a file is added although another has its content.", 0, 1, 0),
        new("copy", "1: the dataset is a query's copy of the files. It takes all of them, and stores none of their options.", 0, 1, 0),
    ];

    /// <exception cref="SpecException">A parameter is wrong.</exception>
    public static UploadTerms Read(IQueryCollection query) => new()
    {
        Folder = query["folder"].ToString() is { Length: > 0 } folder ? folder : null,
        Appends = Responses.Number(query, "append", 0, 1) == 1,
        Upload = UploadId.Read(query),
        OverwritesRows = Responses.Number(query, "overwriteRows", 0, 1) == 1,
        HasExactPaths = Responses.Number(query, "exactPaths", 0, 1) == 1,
        AllowsDuplicates = Responses.Number(query, "allowDuplicates", 0, 1) == 1,
        IsCopy = Responses.Number(query, "copy", 0, 1) == 1,
    };
}
