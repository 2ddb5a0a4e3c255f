namespace Pipeline.Training;

/// <summary>Where the native libraries of PyTorch or ONNX Runtime come from if they are not beside the app.</summary>
internal interface INativeSource
{
    /// <summary>What using them would take, for a person who asks.</summary>
    string Summary { get; }

    /// <summary>The folder in which they are on this machine already; null for none.</summary>
    string? Find();

    /// <summary>Brings them to this machine.</summary>
    /// <returns>Their folder.</returns>
    /// <exception cref="TorchUnavailableException">That is not possible now.</exception>
    string Fetch();
}
