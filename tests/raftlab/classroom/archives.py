"""Zip archives, as a learning management system exports them."""

import io
import zipfile


def zipped(files, compression=zipfile.ZIP_STORED):
    """A zip file with exactly these names."""
    data = io.BytesIO()
    with zipfile.ZipFile(data, "w") as archive:
        for name, content in files.items():
            entry = zipfile.ZipInfo("x")
            entry.filename = name
            archive.writestr(entry, content, compression)
    return data.getvalue()
