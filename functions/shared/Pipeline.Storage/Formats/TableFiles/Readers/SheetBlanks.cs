using System.Globalization;
using System.IO.Compression;
using System.Xml;
using System.Xml.Linq;

namespace Pipeline.Storage;

/// <summary>The cells of a sheet that ExcelDataReader gives as blank although they are not. Only the XML of an .xlsx file tells.</summary>
internal sealed class SheetBlanks
{
    private readonly HashSet<(int Row, int Column)> _emptyStrings = [];

    /// <summary>The number of cells with an error such as #DIV/0!.</summary>
    public long Errors { get; private set; }

    /// <summary>The number of formulas without a result, as libraries write them.</summary>
    public long UnsavedFormulas { get; private set; }

    /// <summary>Whether a cell is an empty string. Rows and columns count from 1.</summary>
    public bool IsEmptyString(int row, int column) => _emptyStrings.Contains((row, column));

    /// <summary>Finds them; none in a workbook of another format.</summary>
    public static SheetBlanks Find(string file, string sheet)
    {
        var blanks = new SheetBlanks();
        try
        {
            using var archive = new ZipArchive(PortableFile.OpenRead(file));
            if (PartOf(archive, sheet) is not { } part) return blanks;
            using var xml = Open(part);
            blanks.Scan(xml);
        }
        catch (Exception e) when (e is InvalidDataException or XmlException)
        {
            // It is not .xlsx, or the reader will say what is wrong with it.
        }

        return blanks;
    }

    private static XmlReader Open(ZipArchiveEntry entry) => XmlReader.Create(entry.Open(), new XmlReaderSettings { CloseInput = true });

    private static ZipArchiveEntry? PartOf(ZipArchive archive, string sheet)
    {
        var id = FindElement("xl/workbook.xml", "name", sheet, "sheet")?.Attributes().FirstOrDefault(a => a.Name.LocalName == "id")?.Value;
        var target = FindElement("xl/_rels/workbook.xml.rels", "Id", id, "Relationship")?.Attribute("Target")?.Value;
        return target is null ? null : archive.GetEntry(target.StartsWith('/') ? target[1..] : $"xl/{target}");

        XElement? FindElement(string part, string attribute, string? value, string name)
        {
            if (archive.GetEntry(part) is not { } entry) return null;
            using var xml = Open(entry);
            return XDocument.Load(xml).Descendants()
                .FirstOrDefault(element => element.Name.LocalName == name && element.Attribute(attribute)?.Value == value);
        }
    }

    // A row or cell without a reference follows the one before it.
    private void Scan(XmlReader xml)
    {
        var row = 0;
        var column = 0;
        while (xml.Read())
        {
            if (xml is { NodeType: XmlNodeType.Element, LocalName: "row" })
            {
                row = int.TryParse(xml.GetAttribute("r"), CultureInfo.InvariantCulture, out var number) ? number : row + 1;
                column = 0;
            }
            else if (xml is { NodeType: XmlNodeType.Element, LocalName: "c" })
            {
                column = xml.GetAttribute("r") is { } reference ? ColumnOf(reference) : column + 1;
                var type = xml.GetAttribute("t");
                if (type == "e") Errors++;
                if (type == "inlineStr" && !xml.IsEmptyElement && !HasText(xml)) _emptyStrings.Add((row, column));
                if (type is null or "n" or "str" or "b" && IsUnsavedFormula(xml, mayBeEmpty: type == "str")) UnsavedFormulas++;
            }
        }
    }

    private static int ColumnOf(string reference) =>
        reference.TakeWhile(char.IsAsciiLetterUpper).Aggregate(0, (column, letter) => (column * 26) + letter - 'A' + 1);

    private static bool IsUnsavedFormula(XmlReader xml, bool mayBeEmpty)
    {
        if (xml.IsEmptyElement) return false;
        var (hasFormula, hasResult, element) = (false, false, "");
        for (var depth = xml.Depth; xml.Read() && xml.Depth > depth;)
        {
            if (xml.NodeType == XmlNodeType.Element) element = xml.LocalName;
            hasFormula |= element == "f";
            hasResult |= element == "v" && (mayBeEmpty || xml.NodeType == XmlNodeType.Text);
        }

        return hasFormula && !hasResult;
    }

    private static bool HasText(XmlReader xml)
    {
        using var cell = xml.ReadSubtree();
        while (cell.Read())
        {
            if (cell.NodeType is XmlNodeType.Text or XmlNodeType.CDATA or XmlNodeType.SignificantWhitespace) return true;
        }

        return false;
    }
}
