namespace Pipeline.Api;

/// <summary>
/// Marks a function for readers that must answer while the store is down, and returns no data. Its calls are not recorded as sign-ins, and
/// a key that the host or the settings know is not looked up among the users.
/// </summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class AnswersInOutageAttribute : Attribute;
