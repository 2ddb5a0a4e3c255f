using System.Globalization;

namespace Pipeline.Embedded.Cli.Rendering;

/// <summary>Users and their new keys in each of the formats.</summary>
internal static class UserText
{
    /// <summary>Writes all users as the answer.</summary>
    public static void Answer(CliContext context, UserList list)
    {
        var zone = context.Time.LocalTimeZone;
        context.AnswerList(
            list, CliJson.Readable.UserList,
            (writer, all) => CsvText.Write(
                writer, ["name", "role", "createdAt", "keyCreatedAt", "keyExpires", "formerKeyExpires"], all.Users,
                u => [u.Name, u.Role, Utc(u.CreatedAt), Utc(u.KeyCreatedAt), Utc(u.KeyExpires), Utc(u.FormerKeyExpires)]),
            TextTable.Of(
                [new("user"), new("role"), new("key created"), new("key expires"), new("old key expires")], list.Users,
                u => [u.Name, u.Role, Shown.Moment(u.KeyCreatedAt, zone), u.KeyExpires is { } end ? Shown.Moment(end, zone) : "never", u.FormerKeyExpires is { } former ? Shown.Moment(former, zone) : ""]),
            none: "There are no users yet; 'users add NAME --role ROLE' creates one.");
    }

    /// <summary>Writes a new key as the answer: the key itself to standard output, so that a script can take it, and what is to be known of it beside.</summary>
    public static void Answer(CliContext context, UserKey key)
    {
        context.Answer(
            key, CliJson.Readable.UserKey, (writer, one) => CsvText.Write(writer, ["name", "role", "key", "expires", "formerKeyExpires"], [one], k => [k.Name, k.Role, k.Key, Utc(k.Expires), Utc(k.FormerKeyExpires)]),
            one => context.Out.WriteLine(one.Key));
        var zone = context.Time.LocalTimeZone;
        context.Note($"This is the key for {Shown.Text(key.Name)} ({key.Role}). It will not be shown again"
            + $"{(key.Expires is { } end ? $", and expires at {Shown.Moment(end, zone)}" : "")}.");
        if (key.FormerKeyExpires is { } former)
            context.Note($"The old key is accepted until {Shown.Moment(former, zone)}.");
        context.Note("Use it to sign in to the dashboard, with --key, or in PIPELINE_KEY.");
    }

    private static string? Utc(DateTimeOffset? time) => time?.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);
}
