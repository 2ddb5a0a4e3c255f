using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>Converts between objects and their names in a <see cref="DataUse"/>, such as <c>datasets/hr.staff</c>.</summary>
internal static class Securables
{
    private const int MaxNamed = 30;

    public static string SubjectOf(Securable securable) => securable.Type switch
    {
        SecurableType.Schema => DataUse.Schema(securable.Name),
        SecurableType.Model => DataUse.Model(securable.Name),
        SecurableType.Connection => DataUse.Connection(securable.Name),
        _ => DataUse.Dataset(securable.Name),
    };

    /// <summary>The object whose grants apply to a subject; null for a job, a stream or a hub, which have none.</summary>
    public static Securable? Of(string subject) => subject.Split('/', 2) switch
    {
        [DatasetFolders.Container, var name] when ConnectedName.Parse(name) is { } table => new(SecurableType.Connection, table.Connection),
        [DatasetFolders.Container, var name] => new(SecurableType.Table, name),
        ["schemas", var name] => new(SecurableType.Schema, name),
        ["models", var name] => new(SecurableType.Model, name),
        ["connections", var name] => new(SecurableType.Connection, name),
        _ => null,
    };

    /// <summary>The subject itself, or the connection that it is behind.</summary>
    public static string KeyOf(string subject) => Of(subject) is { } securable ? SubjectOf(securable) : subject;

    /// <summary>How messages call a subject.</summary>
    public static string Describe(string subject) => Of(subject)?.ToString() ?? subject.Split('/', 2) switch
    {
        [JobFiles.Container or JobFiles.Results, var id] => $"job '{id}'",
        var parts => $"{parts[0].TrimEnd('s')} '{parts[^1]}'",
    };

    /// <summary>Some subjects, for a message.</summary>
    public static string Names(List<string> subjects) => Join(subjects.ConvertAll(Describe));

    /// <summary>The first of some names, and the number of the others.</summary>
    public static string Join(List<string> names) =>
        string.Join(", ", names.Take(MaxNamed)) + (names.Count > MaxNamed ? $" and {names.Count - MaxNamed:N0} more" : "");
}
