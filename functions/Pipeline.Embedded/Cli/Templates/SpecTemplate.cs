namespace Pipeline.Embedded.Cli.Templates;

/// <summary>A spec to begin with, as text.</summary>
internal static class SpecTemplate
{
    /// <summary>The text.</summary>
    /// <param name="kind">The kind of spec.</param>
    /// <param name="path">The file that it is for, as its comments call it.</param>
    public static string Of(TemplateKind kind, string path)
    {
        var schema = kind.Schema();
        var lines = new List<string> { $"// {schema["description"]}", $"// Run it: pipeline run {path}{kind.Run}" };
        if (kind.Data.Count > 0)
            lines.Add($"// It reads data/{kind.Data[0]}, next to this file or above it. 'pipeline new {kind.Kind} FILE' writes that sample data.");
        if (kind.Kind == "stream")
            lines.Add($"// To use your own events: pipeline stream apply {path}, and then pipeline send HUB EVENTS.");
        lines.Add("// Comments and trailing commas are allowed. Options that are commented out show their default, if they have one.");
        lines.AddRange(new TemplateWriter(schema).Write(kind.Sample()));
        return string.Concat(lines.Select(line => line.Replace("schemas/KIND.json", $"schemas/{kind.Kind}.json", StringComparison.Ordinal).TrimEnd() + "\n"));
    }
}
