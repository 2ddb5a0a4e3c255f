namespace Pipeline.Training;

/// <summary>PyTorch, LightGBM or ONNX Runtime is not there, or cannot be loaded; the message says what to do.</summary>
internal sealed class TorchUnavailableException(string message, Exception? inner = null) : Exception(message, inner), IConflict;
