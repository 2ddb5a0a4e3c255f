using System.Net.Mail;

namespace MyApp;

/// <summary>Functions for SQL, in batch jobs and in streams.</summary>
public static class TextFunctions
{
    /// <summary>select domain_of(email) from users</summary>
    public static string? DomainOf(string email) => MailAddress.TryCreate(email, out var address) ? address.Host.ToLowerInvariant() : null;

    /// <summary>select value, count(*) from reviews, words(text) group by value</summary>
    public static IEnumerable<string> Words(string text) => text.ToLowerInvariant().Split(' ', StringSplitOptions.RemoveEmptyEntries);
}
