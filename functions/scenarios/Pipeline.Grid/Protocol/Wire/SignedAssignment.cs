using Pipeline.Grid.Scheduling;

namespace Pipeline.Grid.Wire;

/// <summary>A task with the project's signature, which covers the whole task and its host.</summary>
/// <param name="Assignment">The task. It includes the hashes of its input and shared files, so they are signed too.</param>
/// <param name="Signature">ECDSA signature in base64, over <see cref="Signing.SignedContent"/>.</param>
internal sealed record SignedAssignment(Assignment Assignment, string Signature);
