namespace Pipeline.Embedded.Volunteer.Sandbox;

/// <summary>This host cannot start a process for modules. That is no failure of a task, so the client ends, and keeps its tasks.</summary>
internal sealed class SandboxUnavailableException(string message, Exception? inner = null) : IOException(message, inner);
