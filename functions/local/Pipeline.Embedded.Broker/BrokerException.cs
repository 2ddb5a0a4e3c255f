namespace Pipeline.Embedded.EventHubs;

/// <summary>The broker cannot start; the message says why and what to do.</summary>
internal sealed class BrokerException(string message, Exception? innerException = null) : Exception(message, innerException);
