using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;

namespace Pipeline.Jobs;

/// <summary>Answers over HTTP with a whole result as a file.</summary>
internal static class ResultFile
{
    /// <summary>What the query <c>format</c> means.</summary>
    public const string AboutFormat = "Returns all rows as a file in this format instead of the first rows as JSON.";

    /// <summary>What the query <c>excel</c> means.</summary>
    public const string AboutExcel = "1: adds the byte-order mark by which Excel recognises a CSV file as UTF-8.";

    /// <summary>The format that is asked for; null for rows as JSON.</summary>
    public static ResultFormat? FormatOf(HttpRequest request) => Responses.Word<ResultFormat>(request.Query, "format");

    /// <summary>Whether Excel is to open the file.</summary>
    public static bool IsForExcel(HttpRequest request) => Responses.Number(request.Query, "excel", 0, 1) == 1;

    /// <summary>The answer.</summary>
    /// <param name="content">The file, which is closed once it is sent.</param>
    /// <param name="format">Its format.</param>
    /// <param name="name">What it is called, without the extension.</param>
    public static IActionResult Answer(Stream content, ResultFormat format, string name) => new FileStreamResult(content, format.MediaType())
    {
        FileDownloadName = $"{string.Concat(name.Select(c => char.IsLetterOrDigit(c) || c is '-' or '_' or '.' or ' ' ? c : '-'))}.{format.ToString().ToLowerInvariant()}",
    };
}
