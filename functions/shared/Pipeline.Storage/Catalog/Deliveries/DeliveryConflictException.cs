namespace Pipeline.Storage;

/// <summary>An upload has a <see cref="DeliveryKind.Conflict"/>.</summary>
internal sealed class DeliveryConflictException(string message) : StorageException(message);
