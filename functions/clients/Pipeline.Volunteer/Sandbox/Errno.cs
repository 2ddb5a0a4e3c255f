namespace Pipeline.Embedded.Volunteer.Sandbox;

/// <summary>The error codes of WASI preview 1 that the sandbox returns.</summary>
internal enum Errno
{
    Success = 0,
    BadFile = 8,
    Exists = 20,
    Invalid = 28,
    IsDirectory = 31,
    TooManyOpenFiles = 33,
    NameTooLong = 37,
    NoEntry = 44,
    NotDirectory = 54,
    NotEmpty = 55,
    NotSupported = 58,
    ReadOnly = 69,
    IllegalSeek = 70,
    NotCapable = 76,
}
